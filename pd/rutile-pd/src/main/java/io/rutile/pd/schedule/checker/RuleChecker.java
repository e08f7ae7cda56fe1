package io.rutile.pd.schedule.checker;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.Locations;
import io.rutile.pd.schedule.placement.PlacementRule;
import io.rutile.pd.schedule.placement.RegionFit;
import io.rutile.pd.schedule.placement.RuleFit;
import io.rutile.pd.schedule.placement.RuleRole;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes a region satisfy its placement rules. For each rule, it fixes missing peers, down peers and
 * those on offline stores, wrong roles, and poor isolation. Healthy orphan peers are removed only
 * once healthy peers satisfy every rule, since until then they may be the only good copies.
 * Stateless.
 */
public final class RuleChecker {

  private final Planning planning;
  private final RegionInfo region;
  private final RegionFit fit;

  private RuleChecker(Planning planning, RegionInfo region) {
    this.planning = planning;
    this.region = region;
    this.fit = planning.fit(region);
  }

  public static Proposal check(Planning planning, RegionInfo region) {
    if (region.leader() == null) {
      return Proposal.nothing("region has no leader");
    }
    if (isTriviallySatisfied(planning, region)) {
      return Proposal.nothing("region satisfies its rule");
    }
    RuleChecker checker = new RuleChecker(planning, region);
    if (checker.fit.ruleFits().isEmpty()) {
      return Proposal.nothing("region spans a placement rule boundary");
    }
    Proposal proposal = checker.checkOrphans();
    for (RuleFit ruleFit : checker.fit.ruleFits()) {
      proposal = proposal.or(() -> checker.checkRule(ruleFit));
    }
    return proposal;
  }

  /**
   * A fast path that skips fitting peers to rules in the common case: one voter rule, with nothing
   * to improve.
   */
  private static boolean isTriviallySatisfied(Planning planning, RegionInfo region) {
    List<PlacementRule> rules = planning.rules().of(region);
    if (rules.size() != 1 || !region.isHealthy()) {
      return false;
    }
    PlacementRule rule = rules.getFirst();
    if (rule.role() != RuleRole.VOTER || rule.count() != region.peers().size()) {
      return false;
    }
    for (Peer peer : region.peers()) {
      StoreInfo store = planning.image().store(peer.getStoreId());
      if (store == null
          || !store.isUp()
          || RegionInfo.isLearner(peer)
          || !rule.matchesStore(store)) {
        return false;
      }
    }
    return rule.locationLabels().isEmpty()
        || Locations.isSpreadOut(rule.locationLabels(), planning.image(), region);
  }

  /** Proposes only missing peers, for the selected rules. */
  static Proposal checkMissing(Planning planning, RegionInfo region, Predicate<RuleFit> rules) {
    RuleChecker checker = new RuleChecker(planning, region);
    Proposal proposal = Proposal.nothing("no peer is missing");
    for (RuleFit ruleFit : checker.fit.ruleFits()) {
      if (rules.test(ruleFit) && ruleFit.peers().size() < ruleFit.rule().count()) {
        proposal = proposal.or(() -> checker.checkRule(ruleFit));
      }
    }
    return proposal;
  }

  private Proposal checkRule(RuleFit ruleFit) {
    ScheduleConfig config = planning.schedule();
    if (ruleFit.peers().size() < ruleFit.rule().count()) {
      return config.enableMakeUpReplica()
          ? addPeer(ruleFit)
          : Proposal.blocked("enable-make-up-replica is off");
    }
    for (Peer peer : ruleFit.peers()) {
      if (config.enableRemoveDownReplica() && isDown(peer)) {
        return replace(ruleFit, peer, "down");
      }
      if (config.enableReplaceOfflineReplica() && isOffline(peer)) {
        return replace(ruleFit, peer, "offline");
      }
    }
    for (Peer peer : ruleFit.misfits()) {
      Proposal proposal =
          isAbandonedLearner(peer) ? replace(ruleFit, peer, "down") : fixRole(ruleFit.rule(), peer);
      if (!proposal.isEmpty()) {
        return proposal;
      }
    }
    return config.enableLocationReplacement()
        ? improveLocation(ruleFit)
        : Proposal.nothing("enable-location-replacement is off");
  }

  /**
   * Whether the peer is down and due for replacement. It uses the store's down time, because a new
   * region leader resets the peer's down time.
   */
  private boolean isDown(Peer peer) {
    StoreInfo store = planning.image().store(peer.getStoreId());
    long maxDown = planning.schedule().maxStoreDownTime().duration().toNanos();
    if (store == null || store.silentNanos(planning.image().nowNanos()) < maxDown) {
      return false;
    }
    return region.isDown(peer.getId());
  }

  /** Whether the peer is a learner on a disconnected store, which cannot be promoted. */
  private boolean isAbandonedLearner(Peer peer) {
    StoreInfo store = planning.image().store(peer.getStoreId());
    return RegionInfo.isLearner(peer)
        && store != null
        && store.isDisconnected(planning.image().nowNanos());
  }

  private boolean isOffline(Peer peer) {
    StoreInfo store = planning.image().store(peer.getStoreId());
    return store != null && !store.isUp();
  }

  private OperatorBuilder plan(String description) {
    return planning.plan(description, OperatorKind.REPLICA, region);
  }

  private static OperatorBuilder addWithRole(OperatorBuilder builder, RuleRole role, long store) {
    return role == RuleRole.LEARNER ? builder.addLearner(store) : builder.addVoter(store);
  }

  private Proposal addPeer(RuleFit ruleFit) {
    StoreSelector.Choice choice = storeSelector(ruleFit.rule()).selectToAdd(storesOf(ruleFit, 0));
    StoreInfo target = choice.store();
    if (target == null) {
      Proposal blocked = Proposal.blocked(choice.reason());
      // A dry run asks whether the peer itself can be added, and a store freed by a swap may be
      // unsuitable for it.
      return choice.retryable() || planning.dryRunTargets() != null
          ? blocked
          : blocked.or(() -> swapToFreeStore(ruleFit.rule()));
    }
    return Proposal.ofOrBlocked(
        addWithRole(plan("add-rule-peer"), ruleFit.rule().role(), target.id()).build(),
        "no peer id is available");
  }

  /** Moves another rule's peer away from a store that this rule needs for its missing peer. */
  private Proposal swapToFreeStore(PlacementRule rule) {
    for (Peer peer : region.peers()) {
      StoreInfo store = planning.image().store(peer.getStoreId());
      RuleFit otherRuleFit = fit.of(peer.getId());
      if (store != null
          && rule.matchesStore(store)
          && otherRuleFit != null
          && otherRuleFit.rule() != rule
          && otherRuleFit.isSatisfied()) {
        Proposal moved = replace(otherRuleFit, peer, "swap-fit");
        if (!moved.isEmpty()) {
          return moved;
        }
      }
    }
    return Proposal.nothing("no store can accept a peer of " + rule);
  }

  private StoreSelector storeSelector(PlacementRule rule) {
    return new StoreSelector(
        planning, region, rule.locationLabels(), rule.isolationLevel(), rule::matchesStore);
  }

  private List<StoreInfo> storesOf(RuleFit ruleFit, long except) {
    List<StoreInfo> stores = new ArrayList<>();
    for (Peer peer : ruleFit.peers()) {
      StoreInfo store = planning.image().store(peer.getStoreId());
      if (store != null && store.id() != except) {
        stores.add(store);
      }
    }
    return stores;
  }

  private Proposal replace(RuleFit ruleFit, Peer old, String status) {
    PlacementRule rule = ruleFit.rule();
    Peer spare = spareOrphan(rule);
    if (spare != null) {
      return Proposal.ofOrBlocked(
          addWithRole(
                  plan("replace-" + status + "-peer-with-orphan-peer"),
                  rule.role(),
                  spare.getStoreId())
              .remove(old.getStoreId())
              .build(),
          "the orphan peer cannot replace the peer on store " + old.getStoreId());
    }
    Function<StoreInfo, OperatorBuilder> move =
        store -> move("replace-rule-" + status + "-peer", rule, old.getStoreId(), store);
    StoreSelector.Choice choice =
        storeSelector(rule)
            .selectToAdd(
                storesOf(ruleFit, old.getStoreId()), store -> move.apply(store).isFeasible());
    StoreInfo target = choice.store();
    return target == null
        ? Proposal.blocked(choice.reason())
        : Proposal.ofOrBlocked(move.apply(target).build(), "no peer id is available");
  }

  private OperatorBuilder move(String description, PlacementRule rule, long from, StoreInfo to) {
    return addWithRole(plan(description), rule.role(), to.id()).evacuate(from);
  }

  /** A healthy orphan peer that could satisfy this rule. */
  private @Nullable Peer spareOrphan(PlacementRule rule) {
    for (Peer peer : fit.orphans()) {
      StoreInfo store = planning.image().store(peer.getStoreId());
      if (store != null && isHealthy(peer) && rule.matchesStore(store)) {
        return peer;
      }
    }
    return null;
  }

  private Proposal fixRole(PlacementRule rule, Peer peer) {
    long store = peer.getStoreId();
    if (RegionInfo.isLearner(peer)) {
      return Proposal.ofOrBlocked(
          plan("fix-peer-role").addVoter(store).build(), "learner cannot be promoted");
    }
    if (rule.role() == RuleRole.LEADER && store != region.leaderStoreId()) {
      return isHealthy(peer) && planning.mayLead(region, store)
          ? Proposal.ofOrBlocked(
              plan("fix-leader-role").leader(store).build(), "cannot transfer the leader")
          : Proposal.nothing("store " + store + " cannot become leader now");
    }
    if (rule.role() == RuleRole.FOLLOWER && store == region.leaderStoreId()) {
      return Proposal.ofOrBlocked(
          plan("fix-follower-role").evictLeader().build(), "no other peer can become leader");
    }
    if (rule.role() == RuleRole.LEARNER) {
      return otherRulesHaveAllPeers(rule)
          ? Proposal.ofOrBlocked(
              plan("fix-demote-voter").addLearner(store).build(), "no other peer can become leader")
          : Proposal.nothing("a voter is not demoted until the other rules are satisfied");
    }
    return Proposal.nothing("peer roles match the rules");
  }

  private boolean otherRulesHaveAllPeers(PlacementRule rule) {
    return fit.ruleFits().stream()
        .allMatch(other -> other.rule() == rule || other.peers().size() == other.rule().count());
  }

  private Proposal improveLocation(RuleFit ruleFit) {
    PlacementRule rule = ruleFit.rule();
    if (rule.locationLabels().isEmpty()
        || !region.isHealthy()
        || Locations.isSpreadOut(rule.locationLabels(), planning.image(), region)) {
      return Proposal.nothing("no better location is available");
    }
    StoreInfo worst = leastIsolatedStore(ruleFit);
    if (worst == null) {
      return Proposal.nothing("no peer can be moved from its store now");
    }
    Function<StoreInfo, OperatorBuilder> move =
        store -> move("move-to-better-location", rule, worst.id(), store);
    StoreInfo target =
        storeSelector(rule)
            .selectToImprove(
                storesWithSameRole(rule, worst), worst, store -> move.apply(store).isFeasible())
            .store();
    return target == null
        ? Proposal.nothing("no better location is available now")
        : Proposal.ofOrBlocked(move.apply(target).build(), "no peer id is available");
  }

  /** The fullest of the rule's least isolated stores, or null if none can lose a peer now. */
  private @Nullable StoreInfo leastIsolatedStore(RuleFit ruleFit) {
    List<String> labels = ruleFit.rule().locationLabels();
    List<StoreInfo> stores = storesOf(ruleFit, 0);
    double minScore = Double.MAX_VALUE;
    for (StoreInfo store : stores) {
      minScore = Math.min(minScore, Locations.distinctScore(labels, stores, store));
    }
    StoreInfo fullest = null;
    for (StoreInfo store : stores) {
      if (Locations.distinctScore(labels, stores, store) == minScore
          && StoreFilters.transientPeerSource(planning, store) == null
          && (fullest == null
              || storeSelector(ruleFit.rule()).load(store)
                  > storeSelector(ruleFit.rule()).load(fullest))) {
        fullest = store;
      }
    }
    return fullest;
  }

  /** The region's stores that match this rule, or another with the same role. */
  private List<StoreInfo> storesWithSameRole(PlacementRule rule, StoreInfo except) {
    List<StoreInfo> stores = new ArrayList<>();
    for (StoreInfo store : Locations.storesOf(planning.image(), region, except.id())) {
      boolean sameEngine = store.label("engine").equals(except.label("engine"));
      if (sameEngine
          && fit.ruleFits().stream()
              .anyMatch(other ->
                  other.rule().role() == rule.role() && other.rule().matchesStore(store))) {
        stores.add(store);
      }
    }
    return stores;
  }

  private Proposal checkOrphans() {
    if (fit.orphans().isEmpty()) {
      return Proposal.nothing("region has no extra peer");
    }
    if (!planning.schedule().enableRemoveExtraReplica()) {
      return Proposal.nothing("enable-remove-extra-replica is off");
    }
    boolean allSatisfied = true;
    for (RuleFit ruleFit : fit.ruleFits()) {
      allSatisfied &= ruleFit.isSatisfied() && ruleFit.peers().stream().allMatch(this::isHealthy);
    }
    for (Peer orphan : fit.orphans()) {
      boolean removable = allSatisfied || (fit.orphans().size() > 1 && !isHealthy(orphan));
      if (removable && orphan.getStoreId() != region.leaderStoreId()) {
        return Proposal.ofOrBlocked(
            plan(allSatisfied ? "remove-orphan-peer" : "remove-unhealthy-orphan-peer")
                .remove(orphan.getStoreId())
                .build(),
            "cannot remove the peer");
      }
    }
    for (Peer orphan : fit.orphans()) {
      if (allSatisfied && orphan.getStoreId() == region.leaderStoreId()) {
        return Proposal.ofOrBlocked(
            plan("remove-orphan-peer").remove(orphan.getStoreId()).build(),
            "no peer can become leader");
      }
    }
    return replaceLost();
  }

  /** Replaces a lost peer with an orphan, if that is at least as well isolated. */
  private Proposal replaceLost() {
    for (RuleFit ruleFit : fit.ruleFits()) {
      PlacementRule rule = ruleFit.rule();
      for (Peer peer : ruleFit.peers()) {
        Peer spare = planning.image().isLost(region, peer) ? spareOrphan(rule) : null;
        StoreInfo old = planning.image().store(peer.getStoreId());
        StoreInfo spareStore = spare == null ? null : planning.image().store(spare.getStoreId());
        List<StoreInfo> others = storesOf(ruleFit, peer.getStoreId());
        if (old != null
            && spareStore != null
            && Locations.distinctScore(rule.locationLabels(), others, spareStore)
                >= Locations.distinctScore(rule.locationLabels(), others, old)) {
          return replace(ruleFit, peer, "down");
        }
      }
    }
    return Proposal.nothing("orphan peers are kept until all rules are satisfied");
  }

  private boolean isHealthy(Peer peer) {
    return planning.image().isHealthy(region, peer) && !isOffline(peer);
  }
}
