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
 * What a decision is made from.
 *
 * @param image the cluster at this moment
 * @param operators what is under way; only read here
 * @param ids new peer ids, 0 when none is at hand
 * @param random draws candidates
 * @param shunned stores to which no leader may be brought
 * @param keeping stores from which no leader may be taken
 * @param pinsHot whether a scheduler decides where all hot regions belong
 * @param rules where peers belong, when placement rules are enabled
 * @param labels what was said about key ranges
 * @param hot traffic; only read here
 * @param dryRun the only stores that may get a peer, if this is a {@linkplain #asDryRun dry run}
 */
public record Planning(
    ClusterImage image,
    OperatorController operators,
    LongSupplier ids,
    RandomGenerator random,
    Set<Long> shunned,
    Set<Long> keeping,
    boolean pinsHot,
    RuleSet rules,
    RegionLabels labels,
    HotPeers hot,
    @Nullable Predicate<StoreInfo> dryRun) {
  /**
   * For asking what the replica checkers would do once stores are no longer busy or at their limit.
   * It uses up no IDs, and reads nothing that the cluster loop changes, so any thread may run it.
   * Its operators must not be started.
   */
  public Planning asDryRun(Predicate<StoreInfo> targets) {
    return new Planning(
        image,
        operators,
        () -> Long.MAX_VALUE,
        random,
        shunned,
        keeping,
        pinsHot,
        rules,
        labels,
        hot,
        targets);
  }

  public ScheduleConfig schedule() {
    return image.config().schedule();
  }

  /** Whether placement rules decide where peers go, and not the section {@code replication}. */
  public boolean byRules() {
    return image.config().replication().enablePlacementRules();
  }

  /** How the region serves its rules; only meaningful while {@link #byRules()}. */
  public RegionFit fit(RegionInfo region) {
    return RegionFitter.fit(rules.of(region), region, image);
  }

  /** Whether the region's traffic is such that only the hot region scheduler should move it. */
  public boolean isHot(RegionInfo region) {
    return hot.isHot(region.id(), schedule().hotRegionCacheHitsThreshold());
  }

  /** Whether balancing has to leave the region alone, because a scheduler would move it back. */
  public boolean isPinned(RegionInfo region) {
    return pinsHot && isHot(region);
  }

  /**
   * Whether the region's leadership may go to the store now: the store is fit to lead, its replica
   * is not corrupt, and the rules let a peer there do so.
   */
  public boolean mayLead(RegionInfo region, long storeId) {
    StoreInfo store = image.store(storeId);
    return store != null
        && !store.damagedRegions().contains(region.id())
        && StoreFilters.leaderTarget(this, store) == null
        && (!byRules() || rulesLetLead(region, store));
  }

  private boolean rulesLetLead(RegionInfo region, StoreInfo store) {
    List<PlacementRule> applying = rules.of(region);
    for (PlacementRule rule : applying) {
      boolean leads = rule.role() == RuleRole.LEADER || rule.role() == RuleRole.VOTER;
      if (leads && rule.admits(store)) {
        return true;
      }
    }
    return applying.isEmpty();
  }

  /**
   * A plan that brings no peer to a store that leaves, and no leader to one that should not lead.
   */
  public OperatorBuilder plan(String description, OperatorKind kind, RegionInfo region) {
    boolean joint = schedule().enableJointConsensus();
    return new OperatorBuilder(description, kind, region, ids, joint, new Bounds(this, region));
  }

  /** What the state of the stores allows an operator for one region. */
  private record Bounds(Planning planning, RegionInfo region) implements OperatorBuilder.Stores {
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
      int incoming = planning.dryRun == null ? planning.operators.incomingLeaders(store) : 0;
      return planning.image.regions().onStore(store).leaderCount() + incoming;
    }
  }
}
