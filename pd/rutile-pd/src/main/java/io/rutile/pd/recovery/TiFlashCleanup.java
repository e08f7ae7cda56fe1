package io.rutile.pd.recovery;

import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The last stage of a recovery by key range, once every key has a working region again. It destroys
 * TiFlash's learners of the replaced regions, which would block the new regions' snapshots.
 *
 * <p>Members of working regions are left to catch up, since destroying one while it applies a
 * snapshot crashes its store. A store is cleaned up only after they have caught up on splits and
 * merges: a split may create a learner of a replaced region, and a merge would wait forever for a
 * source that was destroyed. Immutable once built.
 */
final class TiFlashCleanup {
  private final Map<Long, RecoveryPlan> plans = new TreeMap<>();
  private final Set<Long> blockingRegions = new TreeSet<>();

  /**
   * @param leaders the leaders of the working regions, by region ID
   */
  TiFlashCleanup(Map<Long, ReportedPeer> leaders, Map<Long, StoreReport> tiFlashReports) {
    tiFlashReports.forEach((store, report) -> {
      Set<Long> stale = new TreeSet<>();
      Set<Long> lagging = new TreeSet<>();
      for (var peerReport : report.getPeerReportsList()) {
        ReportedPeer learner = new ReportedPeer(store, peerReport);
        ReportedPeer leader = leaders.get(learner.regionId());
        if (leader == null || wasRemoved(learner, leader)) {
          stale.add(learner.regionId());
        } else if (hasMissedSplitOrMerge(learner, leader)) {
          lagging.add(learner.regionId());
        }
      }
      blockingRegions.addAll(lagging.isEmpty() ? stale : lagging);
      if (lagging.isEmpty() && !stale.isEmpty()) {
        List<Long> batch = stale.stream().limit(RangeRecovery.MAX_ACTIONS_PER_STORE).toList();
        plans.put(store, RecoveryPlan.newBuilder().addAllTombstones(batch).build());
      }
    });
  }

  /** A removed learner cannot find that out if all the voters that it knows are lost. */
  private static boolean wasRemoved(ReportedPeer learner, ReportedPeer leader) {
    return learner.isInitialized()
        && learner.compareEpoch(leader) < 0
        && leader.region().getPeersList().stream()
            .noneMatch(member -> member.getStoreId() == learner.storeId());
  }

  private static boolean hasMissedSplitOrMerge(ReportedPeer learner, ReportedPeer leader) {
    return leader.region().getPeersList().stream().anyMatch(learner::isMember)
        && learner.region().getRegionEpoch().getVersion()
            < leader.region().getRegionEpoch().getVersion();
  }

  Map<Long, RecoveryPlan> plans() {
    return plans;
  }

  /**
   * The regions whose learners must still catch up or be destroyed; empty when the stage is done.
   */
  Set<Long> blockingRegions() {
    return blockingRegions;
  }
}
