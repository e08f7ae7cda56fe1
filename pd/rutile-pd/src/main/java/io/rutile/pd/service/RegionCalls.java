package io.rutile.pd.service;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.text.Texts;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.pdpb.BatchScanRegionsRequest;
import io.rutile.proto.pdpb.BatchScanRegionsResponse;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.GetRegionByIDRequest;
import io.rutile.proto.pdpb.GetRegionRequest;
import io.rutile.proto.pdpb.GetRegionResponse;
import io.rutile.proto.pdpb.KeyRange;
import io.rutile.proto.pdpb.QueryRegionRequest;
import io.rutile.proto.pdpb.QueryRegionResponse;
import io.rutile.proto.pdpb.Region;
import io.rutile.proto.pdpb.RegionResponse;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import io.rutile.proto.pdpb.ScanRegionsResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The region lookup RPCs, each served from one immutable {@link RegionImage}. A missing region is
 * not an error, unless a batch scan demands that its ranges be fully covered.
 */
final class RegionCalls {
  private RegionCalls() {}

  private static RegionImage regions(LeaderSession session) {
    return session.cluster().image().regions();
  }

  private static ResponseHeader header(LeaderSession session) {
    return ResponseHeader.newBuilder().setClusterId(session.clusterId()).build();
  }

  static GetRegionResponse byKey(LeaderSession session, GetRegionRequest request) {
    byte[] key = request.getRegionKey().toByteArray();
    return respond(session, regions(session).find(key), request.getNeedBuckets());
  }

  static GetRegionResponse previous(LeaderSession session, GetRegionRequest request) {
    byte[] key = request.getRegionKey().toByteArray();
    return respond(session, regions(session).findPrevious(key), request.getNeedBuckets());
  }

  static GetRegionResponse byId(LeaderSession session, GetRegionByIDRequest request) {
    return respond(
        session, regions(session).region(request.getRegionId()), request.getNeedBuckets());
  }

  private static GetRegionResponse respond(
      LeaderSession session, @Nullable RegionInfo region, boolean needBuckets) {
    GetRegionResponse.Builder response = GetRegionResponse.newBuilder().setHeader(header(session));
    if (region == null) {
      return response.build();
    }
    response
        .setRegion(region.meta())
        .addAllDownPeers(region.downPeers())
        .addAllPendingPeers(region.pendingPeers());
    if (region.leaderHint().getId() != 0) {
      response.setLeader(region.leaderHint());
    }
    Buckets buckets = region.flow().buckets();
    if (needBuckets && buckets != null) {
      response.setBuckets(buckets);
    }
    return response.build();
  }

  static ScanRegionsResponse scan(LeaderSession session, ScanRegionsRequest request) {
    ScanRegionsResponse.Builder response =
        ScanRegionsResponse.newBuilder().setHeader(header(session));
    KeyRange range =
        KeyRange.newBuilder()
            .setStartKey(request.getStartKey())
            .setEndKey(request.getEndKey())
            .build();
    RegionScan scan = RegionScan.run(() -> regions(session), List.of(range), request.getLimit());
    for (RegionInfo region : scan.regions()) {
      response.addRegionMetas(region.meta());
      response.addLeaders(region.leaderHint());
      response.addRegions(describe(region, false));
    }
    return response.build();
  }

  private static Region describe(RegionInfo region, boolean needBuckets) {
    Region.Builder builder =
        Region.newBuilder()
            .setRegion(region.meta())
            .setLeader(region.leaderHint())
            .addAllDownPeers(region.downPeers())
            .addAllPendingPeers(region.pendingPeers());
    Buckets buckets = region.flow().buckets();
    if (needBuckets && buckets != null) {
      builder.setBuckets(buckets);
    }
    return builder.build();
  }

  static BatchScanRegionsResponse batchScan(
      LeaderSession session, BatchScanRegionsRequest request) {
    checkOrdered(request.getRangesList());
    RegionScan scan =
        RegionScan.run(() -> regions(session), request.getRangesList(), request.getLimit());
    RegionScan.Hole hole = scan.hole();
    if (request.getContainAllKeyRange() && hole != null) {
      throw holeError(hole.range(), hole.start());
    }
    BatchScanRegionsResponse.Builder response =
        BatchScanRegionsResponse.newBuilder().setHeader(header(session));
    scan.regions()
        .forEach(region -> response.addRegions(describe(region, request.getNeedBuckets())));
    return response.build();
  }

  private static void checkOrdered(List<KeyRange> ranges) {
    ByteString end = ByteString.EMPTY;
    for (int i = 0; i < ranges.size(); i++) {
      KeyRange range = ranges.get(i);
      boolean backwards =
          !range.getEndKey().isEmpty() && compare(range.getStartKey(), range.getEndKey()) > 0;
      if (backwards) {
        throw ClusterException.unknown("invalid key range, start key > end key");
      }
      if (i > 0 && (end.isEmpty() || compare(range.getStartKey(), end) < 0)) {
        throw ClusterException.unknown("invalid key range, ranges overlapped");
      }
      end = range.getEndKey();
    }
  }

  private static int compare(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b);
  }

  private static ClusterException holeError(KeyRange range, byte[] holeStart) {
    return new ClusterException(
        ErrorType.REGIONS_NOT_CONTAIN_ALL_KEY_RANGE,
        Texts.format(
            "found a hole region after %s in the range [%s, %s)",
            Bytes.hex(holeStart),
            Bytes.hex(range.getStartKey().toByteArray()),
            Bytes.hex(range.getEndKey().toByteArray())));
  }

  static QueryRegionResponse query(LeaderSession session, QueryRegionRequest request) {
    RequestLimits.checkBatch(
        "keys and ids",
        (long) request.getKeysCount() + request.getPrevKeysCount() + request.getIdsCount());
    RegionImage image = regions(session);
    List<@Nullable RegionInfo> byKey = new ArrayList<>();
    request.getKeysList().forEach(key -> byKey.add(image.find(key.toByteArray())));
    request.getPrevKeysList().forEach(key -> byKey.add(image.findPrevious(key.toByteArray())));
    Map<Long, RegionInfo> found = new LinkedHashMap<>();
    byKey.forEach(region -> keepNewest(found, region));
    request.getIdsList().forEach(id -> keepNewest(found, image.region(id)));
    QueryRegionResponse.Builder response =
        QueryRegionResponse.newBuilder().setHeader(header(session));
    for (int i = 0; i < byKey.size(); i++) {
      RegionInfo region = byKey.get(i);
      long id = region != null && found.get(region.id()) == region ? region.id() : 0;
      if (i < request.getKeysCount()) {
        response.addKeyIdMap(id);
      } else {
        response.addPrevKeyIdMap(id);
      }
    }
    found.forEach(
        (id, region) -> response.putRegionsById(id, respond(region, request.getNeedBuckets())));
    return response.build();
  }

  /**
   * A response holds one region per ID. If a split yields two versions of a region, the keys of the
   * older version are reported as not found.
   */
  private static void keepNewest(Map<Long, RegionInfo> found, @Nullable RegionInfo region) {
    if (region != null) {
      found.merge(
          region.id(), region, (a, b) -> a.epoch().getVersion() >= b.epoch().getVersion() ? a : b);
    }
  }

  private static RegionResponse respond(RegionInfo region, boolean needBuckets) {
    RegionResponse.Builder builder =
        RegionResponse.newBuilder()
            .setRegion(region.meta())
            .setLeader(region.leaderHint())
            .addAllDownPeers(region.downPeers())
            .addAllPendingPeers(region.pendingPeers());
    Buckets buckets = region.flow().buckets();
    if (needBuckets && buckets != null) {
      builder.setBuckets(buckets);
    }
    return builder.build();
  }
}
