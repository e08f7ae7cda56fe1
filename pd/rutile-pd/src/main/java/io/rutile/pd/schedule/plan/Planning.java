package io.rutile.pd.schedule.plan;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.hot.HotPeers;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.PlacementRule;
import io.rutile.pd.schedule.placement.RegionFit;
import io.rutile.pd.schedule.placement.RegionFitter;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.placement.RuleRole;
import io.rutile.pd.schedule.placement.RuleSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The inputs of a scheduling decision.
 *
 * @param operators the running operators; read-only here
 * @param ids supplies new peer IDs, or 0 if none is available
 * @param random the source of randomness for picking candidates
 * @param rejectingLeaders stores to which no leader may be transferred
 * @param pinningLeaders stores from which balancers may not transfer leaders
 * @param pinsHotRegions whether a scheduler controls the placement of all hot regions
 * @param rules the placement rules, used only if they are enabled
 * @param hot load statistics; read-only here
 * @param dryRunTargets in a {@linkplain #asDryRun dry run}, selects the only stores that may get a
 *     peer; otherwise null
 */
public record Planning(
    ClusterImage image,
    OperatorController operators,
    LongSupplier ids,
    RandomGenerator random,
    Set<Long> rejectingLeaders,
    Set<Long> pinningLeaders,
    boolean pinsHotRegions,
    RuleSet rules,
    RegionLabels labels,
    HotPeers hot,
    @Nullable Predicate<StoreInfo> dryRunTargets) {
  /**
   * Returns a copy for simulating what the replica checkers would do once stores are no longer busy
   * or at their limit. It consumes no IDs, and reads nothing that the cluster loop changes, so any
   * thread may use it. Its operators must not be started.
   */
  public Planning asDryRun(Predicate<StoreInfo> targets) {
    return new Planning(
        image,
        operators,
        () -> Long.MAX_VALUE,
        random,
        rejectingLeaders,
        pinningLeaders,
        pinsHotRegions,
        rules,
        labels,
        hot,
        targets);
  }

  public ScheduleConfig schedule() {
    return image.config().schedule();
  }

  /** Whether placement rules apply, rather than the {@code replication} section. */
  public boolean usesPlacementRules() {
    return image.config().replication().enablePlacementRules();
  }

  /** The region's fit to its rules. Only meaningful if {@link #usesPlacementRules()}. */
  public RegionFit fit(RegionInfo region) {
    return RegionFitter.fit(rules.of(region), region, image);
  }

  /** Whether the region is hot, so that moving or merging it could unbalance the load. */
  public boolean isHot(RegionInfo region) {
    return hot.isHot(region.id(), schedule().hotRegionCacheHitsThreshold());
  }

  /**
   * Whether the leader and region balancers must not move the region, because another scheduler
   * would move it back.
   */
  public boolean isPinned(RegionInfo region) {
    return pinsHotRegions && isHot(region);
  }

  /**
   * Whether the region's leader may move to the store now: the store passes the leader filters, its
   * replica is not corrupt, and the rules allow a leader there.
   */
  public boolean mayLead(RegionInfo region, long storeId) {
    StoreInfo store = image.store(storeId);
    return store != null
        && !store.corruptRegions().contains(region.id())
        && StoreFilters.leaderTarget(this, store) == null
        && (!usesPlacementRules() || rulesAllowLeader(region, store));
  }

  private boolean rulesAllowLeader(RegionInfo region, StoreInfo store) {
    List<PlacementRule> regionRules = rules.of(region);
    for (PlacementRule rule : regionRules) {
      boolean canLead = rule.role() == RuleRole.LEADER || rule.role() == RuleRole.VOTER;
      if (canLead && rule.matchesStore(store)) {
        return true;
      }
    }
    return regionRules.isEmpty();
  }

  /**
   * Returns an operator builder that adds no peer to an offline store, and moves no leader to a
   * store that may not lead.
   */
  public OperatorBuilder plan(String description, OperatorKind kind, RegionInfo region) {
    boolean joint = schedule().enableJointConsensus();
    return new OperatorBuilder(
        description, kind, region, ids, joint, new StoreChecks(this, region));
  }

  /** The constraints that the stores' states impose on one region's operator. */
  private record StoreChecks(Planning planning, RegionInfo region)
      implements OperatorBuilder.Stores {
    @Override
    public boolean mayLead(long store) {
      return planning.mayLead(region, store);
    }

    @Override
    public boolean mayTakePeer(long store) {
      StoreInfo target = planning.image.store(store);
      return target != null && target.isUp();
    }

    @Override
    public int leaders(long store) {
      int incoming = planning.dryRunTargets == null ? planning.operators.incomingLeaders(store) : 0;
      return planning.image.regions().onStore(store).leaderCount() + incoming;
    }
  }
}
