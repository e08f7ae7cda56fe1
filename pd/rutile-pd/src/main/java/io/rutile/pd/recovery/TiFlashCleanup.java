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
 * <p>Learners of working regions are left to catch up, since destroying one while it applies a
 * snapshot crashes its store. A store is cleaned up only after they have replayed the splits and
 * merges in their logs: a split may create a learner of a replaced region, and a merge would wait
 * forever for a source that was destroyed. Immutable once built.
 */
final class TiFlashCleanup {
  private final Map<Long, RecoveryPlan> plans = new TreeMap<>();
  private final Set<Long> blockingRegions = new TreeSet<>();

  /**
   * @param leaders the leaders of the working regions, by region ID
   */
  TiFlashCleanup(Map<Long, ReportedPeer> leaders, Map<Long, StoreReport> tiFlashReports) {
    tiFlashReports.forEach((store, report) -> {
      Set<Long> replaced = new TreeSet<>();
      Set<Long> replaying = new TreeSet<>();
      for (var peerReport : report.getPeerReportsList()) {
        ReportedPeer learner = new ReportedPeer(store, peerReport);
        ReportedPeer leader = leaders.get(learner.regionId());
        if (leader == null) {
          replaced.add(learner.regionId());
        } else if (willReplaySplitOrMerge(learner, leader)) {
          replaying.add(learner.regionId());
        }
      }
      blockingRegions.addAll(replaying.isEmpty() ? replaced : replaying);
      if (replaying.isEmpty() && !replaced.isEmpty()) {
        plans.put(store, RecoveryPlan.newBuilder().addAllTombstones(replaced).build());
      }
    });
  }

  private static boolean willReplaySplitOrMerge(ReportedPeer learner, ReportedPeer leader) {
    List<Long> needingSnapshot = leader.report().getPendingPeersList();
    return learner.region().getRegionEpoch().getVersion()
            < leader.region().getRegionEpoch().getVersion()
        && leader.region().getPeersList().stream()
            .anyMatch(
                member -> learner.isMember(member) && !needingSnapshot.contains(member.getId()));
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
