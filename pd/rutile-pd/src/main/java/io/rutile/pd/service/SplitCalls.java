package io.rutile.pd.service;

import io.rutile.base.text.Texts;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.AskBatchSplitRequest;
import io.rutile.proto.pdpb.AskBatchSplitResponse;
import io.rutile.proto.pdpb.AskSplitRequest;
import io.rutile.proto.pdpb.AskSplitResponse;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.ReportBatchSplitRequest;
import io.rutile.proto.pdpb.ReportBatchSplitResponse;
import io.rutile.proto.pdpb.ReportSplitRequest;
import io.rutile.proto.pdpb.ReportSplitResponse;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.SplitID;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The RPCs with which a region's leader requests and reports a split. They do not change PD's
 * region map; only heartbeats do.
 */
public final class SplitCalls {
  private SplitCalls() {}

  private static ResponseHeader header(LeaderSession session) {
    return ResponseHeader.newBuilder().setClusterId(session.clusterId()).build();
  }

  private static void checkAllowed(LeaderSession session, Region requested) {
    ScheduleConfig schedule = session.cluster().image().config().schedule();
    if (schedule.haltScheduling()) {
      throw ClusterException.unknown("scheduling is halted");
    }
    if (session.cluster().recovery().rejectsSplits()) {
      throw ClusterException.unknown("unsafe recovery is running");
    }
    if (session.cluster().replicationMode().isSplitPaused()) {
      throw ClusterException.unknown("region split is paused by replication mode");
    }
    if (!schedule.enableTikvSplitRegion()) {
      throw ClusterException.unknown("TiKV split region is disabled");
    }
    RegionInfo known = session.cluster().image().regions().region(requested.getId());
    if (known == null) {
      throw new ClusterException(
          ErrorType.REGION_NOT_FOUND, "region " + requested.getId() + " not found");
    }
    RegionEpoch epoch = requested.getRegionEpoch();
    if (epoch.getVersion() < known.epoch().getVersion()
        || epoch.getConfVer() < known.epoch().getConfVer()) {
      throw ClusterException.unknown(
          Texts.format(
              "invalid region epoch, request: %d/%d, current: %d/%d",
              epoch.getConfVer(),
              epoch.getVersion(),
              known.epoch().getConfVer(),
              known.epoch().getVersion()));
    }
  }

  public static AskSplitResponse ask(LeaderSession session, AskSplitRequest request) {
    checkAllowed(session, request.getRegion());
    SplitID ids = ids(allocate(session, request.getRegion(), 1), request.getRegion());
    return AskSplitResponse.newBuilder()
        .setHeader(header(session))
        .setNewRegionId(ids.getNewRegionId())
        .addAllNewPeerIds(ids.getNewPeerIdsList())
        .build();
  }

  public static AskBatchSplitResponse askBatch(
      LeaderSession session, AskBatchSplitRequest request) {
    checkAllowed(session, request.getRegion());
    long splits = Integer.toUnsignedLong(request.getSplitCount());
    RequestLimits.checkBatch("splits", splits);
    RequestLimits.checkExpanded(splits * request.getRegion().getPeersCount() * Long.BYTES);
    AskBatchSplitResponse.Builder response =
        AskBatchSplitResponse.newBuilder().setHeader(header(session));
    // One allocation, so that no partial response is held while IDs are reserved.
    int idsPerRegion = request.getRegion().getPeersCount() + 1;
    long first = splits == 0 ? 0 : allocate(session, request.getRegion(), splits);
    for (long i = 0; i < splits; i++) {
      response.addIds(ids(first + i * idsPerRegion, request.getRegion()));
    }
    return response.build();
  }

  /**
   * Allocates the IDs for the splits and returns the first. Each new region's ID is followed by
   * those of its peers.
   */
  private static long allocate(LeaderSession session, Region region, long splits) {
    session.ids().observe(region);
    long idsPerRegion = region.getPeersCount() + 1L;
    long first = session.ids().allocate(splits * idsPerRegion) - splits * idsPerRegion + 1;
    session
        .cluster()
        .recordSplit(
            region.getId(), LongStream.range(0, splits).map(i -> first + i * idsPerRegion));
    return first;
  }

  private static SplitID ids(long regionId, Region region) {
    SplitID.Builder ids = SplitID.newBuilder().setNewRegionId(regionId);
    for (int i = 1; i <= region.getPeersCount(); i++) {
      ids.addNewPeerIds(regionId + i);
    }
    return ids.build();
  }

  public static ReportSplitResponse report(LeaderSession session, ReportSplitRequest request) {
    session.cluster(); // Throws unless bootstrapped.
    checkAdjacent(List.of(request.getLeft(), request.getRight()));
    return ReportSplitResponse.newBuilder().setHeader(header(session)).build();
  }

  public static ReportBatchSplitResponse reportBatch(
      LeaderSession session, ReportBatchSplitRequest request) {
    session.cluster(); // Throws unless bootstrapped.
    checkAdjacent(request.getRegionsList());
    return ReportBatchSplitResponse.newBuilder().setHeader(header(session)).build();
  }

  private static void checkAdjacent(List<Region> regions) {
    if (regions.isEmpty()) {
      throw ClusterException.unknown("invalid split regions, nil region");
    }
    for (int i = 1; i < regions.size(); i++) {
      if (!regions.get(i - 1).getEndKey().equals(regions.get(i).getStartKey())) {
        throw ClusterException.unknown("invalid split regions, invalid region range");
      }
    }
  }
}
