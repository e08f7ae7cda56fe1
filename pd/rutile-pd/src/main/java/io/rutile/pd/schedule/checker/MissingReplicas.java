package io.rutile.pd.schedule.checker;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.placement.PlacementRule;
import io.rutile.pd.schedule.placement.RuleRole;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;

/**
 * Counts the regions that lack a voter which a given store could hold, for that store's readiness
 * check. The store is not ready while any of these regions can be repaired, so that a rolling
 * restart does not stop a second replica. A voter on a physically destroyed store counts as missing
 * if PD would replace it. A voter on a store that is down or being scaled in does not count as
 * missing.
 *
 * @param repairable the number of such regions that have a quorum
 * @param withoutQuorum the number of such regions that must wait for other stores to start
 */
public record MissingReplicas(int repairable, int withoutQuorum) {
  public static final MissingReplicas NONE = new MissingReplicas(0, 0);

  /**
   * Counts the missing replicas for a store, assuming that {@code enable-make-up-replica} is on.
   */
  public static MissingReplicas of(StoreInfo store, Planning planning) {
    ClusterImage image = planning.image();
    if (StoreFilters.permanentPeerTarget(planning, store) != null) {
      return NONE;
    }
    RuleSet rules =
        planning.usesPlacementRules()
            ? planning.rules()
            : RuleSet.ofConfig(image.config().replication());
    List<RegionInfo> underReplicated = new ArrayList<>();
    RegionTree tree = image.regions().tree();
    tree.forEach(
        Bytes.EMPTY,
        region -> {
          if (needsVoterOn(store, region, rules.of(region), planning)) {
            underReplicated.add(region);
          }
          return true;
        });
    int repairable =
        (int) underReplicated.stream().filter(region -> hasQuorum(region, image)).count();
    return new MissingReplicas(repairable, underReplicated.size() - repairable);
  }

  private static boolean needsVoterOn(
      StoreInfo store, RegionInfo region, List<PlacementRule> rules, Planning planning) {
    ClusterImage image = planning.image();
    int expected = 0;
    for (PlacementRule rule : rules) {
      expected += rule.role() == RuleRole.LEARNER ? 0 : rule.count();
    }
    List<Peer> voters = region.voters();
    List<StoreInfo> kept = keptVoters(voters, image);
    if (kept.size() == voters.size() && voters.size() >= expected) {
      return false;
    }
    if (kept.stream().anyMatch(voter -> voter.id() == store.id())) {
      // Any surplus here includes a voter on a destroyed store, which still counts toward the
      // quorum until it is removed.
      return voters.size() > expected;
    }
    return !DryRun.simulateWithout(
            planning,
            region,
            peer -> kept.stream().noneMatch(voter -> voter.id() == peer.getStoreId()),
            target -> target.id() == store.id(),
            fit -> fit.rule().role() != RuleRole.LEARNER)
        .isEmpty();
  }

  /** The stores of the voters that do not count as missing. */
  private static List<StoreInfo> keptVoters(List<Peer> peers, ClusterImage image) {
    boolean shouldReplaceOffline = image.config().schedule().enableReplaceOfflineReplica();
    List<StoreInfo> stores = new ArrayList<>();
    for (Peer peer : peers) {
      StoreInfo store = image.store(peer.getStoreId());
      if (store != null
          && !RegionInfo.isLearner(peer)
          && !(shouldReplaceOffline && isDestroyed(store))) {
        stores.add(store);
      }
    }
    return stores;
  }

  private static boolean isDestroyed(StoreInfo store) {
    return store.meta().getPhysicallyDestroyed();
  }

  private static boolean hasQuorum(RegionInfo region, ClusterImage image) {
    List<Peer> voters = region.voters();
    long up =
        keptVoters(voters, image).stream()
            .filter(store -> !isDestroyed(store) && mayBeUp(store, image.nowNanos()))
            .count();
    return up > voters.size() / 2;
  }

  /**
   * Whether the store may be up. A new PD leader loads heartbeat times that are minutes old, so it
   * gives stores time to send new ones.
   */
  private static boolean mayBeUp(StoreInfo store, long nowNanos) {
    return !store.isDisconnected(nowNanos)
        || (!store.isRebuilding()
            && nowNanos - store.persistedNanos() <= StoreInfo.DISCONNECT_NANOS);
  }
}
