package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Influence;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.pd.schedule.schedulers.Balance.ScoredStore;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Balances data, by moving a peer from the fullest store to the emptiest store that preserves the
 * region's isolation. Sizes are lagging estimates, so a region that moved recently moves again only
 * if the stores' scores differ clearly. Under an even load every region counts as hot, so hot
 * regions are moved too, but only if that does not unbalance the load.
 *
 * <p>Owned by: the cluster loop.
 */
public final class BalanceRegionScheduler implements Scheduler {
  public static final String NAME = "balance-region-scheduler";

  /** The description of this scheduler's operators. */
  public static final String OPERATOR_DESCRIPTION = "balance-region";

  private static final int MAX_TRIES = 10;
  private static final long BACKOFF_NANOS_PER_STORE = 500_000_000L;

  /** The tolerance is multiplied by this for a region that has just moved. */
  private static final int JUST_MOVED_FACTOR = 3;

  private final KeyRanges ranges;
  private final RecentMoves recent = new RecentMoves();

  /**
   * For each source store, the time at which all attempts to pick a movable region failed. For some
   * seconds the store then gets only one attempt per scheduler run, because the stores of a smaller
   * zone stay fuller than the others forever, and would take up most of each run.
   */
  private final Map<Long, Long> failedNanos = new HashMap<>();

  BalanceRegionScheduler(Map<String, ?> settings) {
    this.ranges = KeyRanges.parse(settings.get(SchedulerFactory.RANGES));
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public boolean isBalancer() {
    return true;
  }

  @Override
  public boolean needsRegionSizes(ScheduleConfig config) {
    return true;
  }

  @Override
  public Map<String, Object> settings() {
    return Map.of(SchedulerFactory.RANGES, ranges.toJson());
  }

  @Override
  public Proposal propose(Planning planning) {
    if (!planning.operators().isAllowed(OperatorKind.REGION, planning.schedule())) {
      return Proposal.nothing("region-schedule-limit is reached");
    }
    ClusterImage image = planning.image();
    recent.expire(image.nowNanos());
    Influence influence = planning.operators().influence(image);
    List<ScoredStore> stores = Balance.emptiestFirst(image, influence);
    List<ScoredStore> targets = new ArrayList<>(stores);
    targets.removeIf(target -> StoreFilters.peerTarget(planning, target.store()) != null);
    long tolerance = Balance.sizeTolerance(planning);
    failedNanos
        .values()
        .removeIf(
            failedAt -> image.nowNanos() - failedAt >= stores.size() * BACKOFF_NANOS_PER_STORE);
    for (ScoredStore source : stores.reversed()) {
      if (StoreFilters.peerSource(planning, source.store()) != null) {
        continue;
      }
      int targetCount = targets.size();
      while (targetCount > 0
          && !Balance.shouldMoveRegion(
              influence,
              recent,
              planning.schedule(),
              source,
              targets.get(targetCount - 1),
              tolerance)) {
        targetCount--;
      }
      if (targetCount == 0) {
        continue;
      }
      int attempts = failedNanos.containsKey(source.store().id()) ? 1 : MAX_TRIES;
      for (int i = 0; i < attempts; i++) {
        RegionInfo region = pick(planning, source.store());
        Operator operator =
            region == null
                ? null
                : move(
                    planning,
                    influence,
                    targets.subList(0, targetCount),
                    source,
                    region,
                    tolerance);
        if (operator != null) {
          failedNanos.remove(source.store().id());
          return Proposal.of(operator);
        }
      }
      failedNanos.putIfAbsent(source.store().id(), image.nowNanos());
    }
    return Proposal.nothing("regions are balanced");
  }

  /** Picks a random region on the store: pending peers first, then followers, leaders, learners. */
  private @Nullable RegionInfo pick(Planning planning, StoreInfo source) {
    StoreRegions regions = planning.image().regions().onStore(source.id());
    for (LongTree<Boolean> set :
        List.of(regions.pending(), regions.followers(), regions.leaders(), regions.learners())) {
      RegionInfo region = RandomRegion.of(planning, ranges, set);
      if (region != null && isMovable(planning, region)) {
        return region;
      }
    }
    return null;
  }

  private static boolean isMovable(Planning planning, RegionInfo region) {
    return region.leader() != null
        && region.downPeers().isEmpty()
        && !region.inJointState()
        && planning.operators().operator(region.id()) == null
        && !planning.isPinned(region)
        && !planning.labels().denies(region, RegionLabels.SCHEDULE)
        && Safeguard.of(planning, region).isReplicated();
  }

  private @Nullable Operator move(
      Planning planning,
      Influence influence,
      List<ScoredStore> emptiestFirst,
      ScoredStore from,
      RegionInfo region,
      long minTolerance) {
    StoreInfo source = from.store();
    Safeguard safeguard = Safeguard.of(planning, region);
    Peer peer = region.peerOnStore(source.id());
    long tolerance =
        Math.max(region.sizeMib(), minTolerance)
            * (recent.hasJustMoved(region.id(), planning.image().nowNanos())
                ? JUST_MOVED_FACTOR
                : 1);
    for (ScoredStore to : emptiestFirst) {
      StoreInfo target = to.store();
      boolean allowed =
          safeguard.allowsMove(source.id(), target)
              && (!planning.isHot(region)
                  || planning.hot().moveKeepsBalance(region.id(), source.id(), target.id()));
      if (!allowed || peer == null) {
        continue;
      }
      if (!Balance.shouldMoveRegion(influence, recent, planning.schedule(), from, to, tolerance)) {
        return null;
      }
      OperatorBuilder builder = planning.plan(OPERATOR_DESCRIPTION, OperatorKind.REGION, region);
      Operator operator =
          (RegionInfo.isLearner(peer)
                  ? builder.addLearner(target.id())
                  : builder.addVoter(target.id()))
              .mayLead(safeguard::allowsLeader)
              .remove(source.id())
              .build();
      if (operator != null) {
        recent.add(
            region.id(), source.id(), target.id(), region.sizeMib(), planning.image().nowNanos());
        return operator;
      }
    }
    return null;
  }
}
