package io.rutile.pd.schedule.checker;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.placement.RuleFit;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.proto.metapb.Peer;
import java.util.List;
import java.util.function.Predicate;

/** Simulates what the active checker would add to a region that lost some peers. Stateless. */
final class DryRun {
  private DryRun() {}

  /**
   * Returns the checker's proposal, which is empty and not blocked if no peer would be missing.
   *
   * @param targets the stores that may get the new peer
   * @param rules selects the placement rules to check, by their fit to the remaining peers
   */
  static Proposal simulateWithout(
      Planning planning,
      RegionInfo region,
      Predicate<Peer> removed,
      Predicate<StoreInfo> targets,
      Predicate<RuleFit> rules) {
    List<Peer> peers = region.peers().stream().filter(removed.negate()).toList();
    Peer leader =
        peers.contains(region.leaderHint())
            ? region.leaderHint()
            : peers.stream().filter(peer -> !RegionInfo.isLearner(peer)).findFirst().orElse(null);
    RegionInfo reduced =
        new RegionInfo(
            region.meta().toBuilder().clearPeers().addAllPeers(peers).build(),
            leader,
            region.term(),
            region.downPeers(),
            region.pendingPeers(),
            region.flow(),
            region.replicationStatus());
    Planning dryRun = planning.asDryRun(targets);
    return planning.usesPlacementRules()
        ? RuleChecker.checkMissing(dryRun, reduced, rules)
        : ReplicaChecker.checkMissing(dryRun, reduced);
  }
}
