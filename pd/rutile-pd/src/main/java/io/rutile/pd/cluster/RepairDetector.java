package io.rutile.pd.cluster;

import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.placement.PlacementRule;
import io.rutile.pd.schedule.placement.RuleRole;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.proto.metapb.Peer;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a new peer is waiting for the data of an under-replicated region. Stores then
 * stop pacing all snapshots, not only those for the repair, because a repair also queues behind
 * other senders' snapshots, both at the receiver and in PD's limits.
 *
 * <p>Every store heartbeat needs the result, and computing it takes a pass over all stores, so it
 * is cached for longer in a larger cluster. Thread-safe.
 */
final class RepairDetector {
  /**
   * The number of pending peers to inspect per store. It is well above max-pending-peer-count: a
   * store with more pending peers is catching up, and gets no new peers.
   */
  private static final int MAX_PENDING_PER_STORE = 256;

  private static final long CACHE_NANOS_PER_STORE = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long MAX_CACHE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private record CachedResult(boolean inFlight, long expiryNanos) {}

  private volatile @Nullable CachedResult cached;

  boolean isRepairInFlight(ClusterImage image, RuleSet placement) {
    CachedResult result = cached;
    if (result == null || image.nowNanos() - result.expiryNanos >= 0) {
      long nanos = Math.min(MAX_CACHE_NANOS, CACHE_NANOS_PER_STORE * image.stores().size());
      result = new CachedResult(hasPendingRepair(image, placement), image.nowNanos() + nanos);
      cached = result;
    }
    return result.inFlight;
  }

  private static boolean hasPendingRepair(ClusterImage image, RuleSet placement) {
    var replication = image.config().replication();
    RuleSet rules = replication.enablePlacementRules() ? placement : RuleSet.ofConfig(replication);
    return image.liveStores().stream()
        .anyMatch(store -> canReceive(store, image) && isReceivingRepair(store, image, rules));
  }

  private static boolean canReceive(StoreInfo store, ClusterImage image) {

    return !store.isTiFlash()
        && !store.isDisconnected(image.nowNanos())
        && !store.refusesSnapshots();
  }

  private static boolean isReceivingRepair(StoreInfo store, ClusterImage image, RuleSet rules) {
    LongTree<Boolean> pending = image.regions().onStore(store.id()).pending();
    for (int rank = 0; rank < Math.min(pending.size(), MAX_PENDING_PER_STORE); rank++) {
      RegionInfo region = image.regions().region(pending.keyAt(rank));
      Peer peer = region == null ? null : region.peerOnStore(store.id());
      if (region != null
          && peer != null
          && RegionInfo.isLearner(peer)
          && lacksVoters(region, image, rules)) {
        return true;
      }
    }
    return false;
  }

  private static boolean lacksVoters(RegionInfo region, ClusterImage image, RuleSet rules) {
    long healthy =
        region.voters().stream()
            .filter(voter -> !image.isLost(region, voter) && !image.isCorrupt(region, voter))
            .count();
    return healthy
        < rules.of(region).stream()
            .filter(rule -> rule.role() != RuleRole.LEARNER)
            .mapToInt(PlacementRule::count)
            .sum();
  }
}
