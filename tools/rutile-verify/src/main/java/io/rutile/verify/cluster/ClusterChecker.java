package io.rutile.verify.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.store.apply.ConsistencyHash;
import io.rutile.store.region.DataKeys;
import io.rutile.store.testing.SimCluster;
import io.rutile.txn.record.StoredRecords;
import java.util.Arrays;
import java.util.List;

/** Checks the invariants of regions, both after every step and at the end of a run. */
final class ClusterChecker {
  /** Far more regions than a correct run ever creates. */
  private static final int MAX_TOTAL_REGIONS = 500;

  private final SimCluster cluster;
  private final SimPlacement placement;
  private final SimGc gc;
  private final APIVersion api;
  private long checkedNanos = -1;

  ClusterChecker(SimCluster cluster, SimPlacement placement, SimGc gc, APIVersion api) {
    this.api = api;
    this.cluster = cluster;
    this.placement = placement;
    this.gc = gc;
  }

  /** Checks that each region has at most one lease holder, whenever time has advanced. */
  void checkStep() {
    if (placement.reportedRegionIds().size() > MAX_TOTAL_REGIONS) {
      throw new ClusterViolation("too many regions: splits do not stop");
    }
    long now = cluster.clock().monotonicNanos();
    if (now == checkedNanos) {
      return;
    }
    checkedNanos = now;
    for (long region : placement.reportedRegionIds()) {
      int holder = -1;
      for (int i = 0; i < cluster.size(); i++) {
        if (cluster.hasLease(i, region)) {
          if (holder >= 0) {
            throw new ClusterViolation(
                "stores " + holder + " and " + i + " both hold a lease of region " + region);
          }
          holder = i;
        }
      }
    }
  }

  /** Checks that the regions cover the key space without gaps or overlaps. */
  void checkKeySpaceCoverage() {
    List<RegionInfo> regions = placement.regions();
    byte[] end = new byte[0];
    for (RegionInfo region : regions) {
      if (Bytes.compare(region.startKey(), end) != 0) {
        throw new ClusterViolation("regions have gaps or overlaps: " + regions);
      }
      end = region.endKey();
    }
    if (end.length != 0) {
      throw new ClusterViolation("the last region ends at " + Bytes.hex(end));
    }
  }

  /**
   * Whether all replicas of each region are equal, ignoring versions that GC may remove and values
   * with a TTL. Replicas must be equal once all entries are applied.
   */
  boolean replicasEqual() {
    return firstDifference().isEmpty();
  }

  /**
   * Describes the first difference between replicas, or returns an empty string if there is none.
   */
  String firstDifference() {
    for (RegionInfo regionInfo : placement.regions()) {
      Region region = regionInfo.meta();
      Peer first = region.getPeers(0);
      for (Peer peer : region.getPeersList()) {
        if (gc.safePoint() != 0 || api != APIVersion.V1) {
          if (!Arrays.equals(hash(region, first), hash(region, peer))) {
            return "region " + region.getId() + ": " + first + " and " + peer + " differ";
          }
          continue;
        }
        for (Cf cf : Cf.data()) {
          String difference = compare(cf, region, first.getStoreId(), peer.getStoreId());
          if (!difference.isEmpty()) {
            return difference;
          }
        }
      }
    }
    return "";
  }

  private byte[] hash(Region region, Peer peer) {
    return ConsistencyHash.of(
        cluster.engine(cluster.indexOf(peer.getStoreId())),
        region,
        gc.safePoint(),
        new StoredRecords(api));
  }

  private String compare(Cf cf, Region region, long left, long right) {
    try (EngineIterator a = iterator(cf, region, left);
        EngineIterator b = iterator(cf, region, right)) {
      a.seekToFirst();
      b.seekToFirst();
      while (a.valid() && b.valid()) {
        if (Bytes.compare(a.key(), b.key()) != 0 || Bytes.compare(a.value(), b.value()) != 0) {
          break;
        }
        a.next();
        b.next();
      }
      if (!a.valid() && !b.valid()) {
        return "";
      }
      byte[] key = a.valid() ? a.key() : b.key();
      return "region "
          + region.getId()
          + ": "
          + cf
          + " on stores "
          + left
          + " and "
          + right
          + " differs at "
          + Bytes.hex(key);
    }
  }

  private EngineIterator iterator(Cf cf, Region region, long storeId) {
    EngineIterator iterator =
        cluster
            .engine(cluster.indexOf(storeId))
            .iterator(
                cf,
                DataKeys.of(region.getStartKey().toByteArray()),
                DataKeys.endOf(region.getEndKey().toByteArray()),
                ReadOptions.DEFAULT);
    return iterator;
  }
}
