package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Influence;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Balances leaders, by transferring them from the highest-scoring stores to the lowest-scoring
 * follower. Each round creates a batch of operators, each of which accounts for the earlier ones.
 * Under an even load every region counts as hot, so a hot leader moves too, but only if that does
 * not unbalance the load.
 */
public final class BalanceLeaderScheduler implements Scheduler {
  static final String NAME = "balance-leader-scheduler";

  private static final int MAX_TRIES = 10;

  /**
   * Limits the attempts across all sources. When a store is added, all other stores are sources,
   * and few of their leaders can move to it.
   */
  private static final int MAX_TOTAL_TRIES = 100;

  private static final String BATCH = "batch";
  private static final int DEFAULT_BATCH = 4;
  private static final int MAX_BATCH = 10;

  private record Source(StoreInfo store, double score) {}

  private final KeyRanges ranges;
  private final int batch;

  BalanceLeaderScheduler(Map<String, ?> settings) {
    this.ranges = KeyRanges.parse(settings.get(SchedulerFactory.RANGES));
    this.batch = Settings.integer(settings, BATCH, DEFAULT_BATCH, 1, MAX_BATCH);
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
    return config.leaderSchedulePolicy().equals("size");
  }

  @Override
  public Map<String, Object> settings() {
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put(SchedulerFactory.RANGES, ranges.toJson());
    settings.put(BATCH, batch);
    return settings;
  }

  @Override
  public Proposal propose(Planning planning) {
    if (!planning.operators().isAllowed(OperatorKind.LEADER, planning.schedule())) {
      return Proposal.nothing("leader-schedule-limit is reached");
    }
    Influence influence = planning.operators().influence(planning.image());
    List<Operator> operators = new ArrayList<>();
    while (operators.size() < batch) {
      Operator operator = next(planning, influence, operators);
      if (operator == null) {
        break;
      }
      operators.add(operator);
      influence.add(operator);
    }
    return operators.isEmpty()
        ? Proposal.nothing("leaders are balanced")
        : Proposal.ofIndependent(operators);
  }

  private @Nullable Operator next(Planning planning, Influence influence, List<Operator> planned) {
    ClusterImage image = planning.image();
    long tolerance = Balance.leaderTolerance(planning);
    List<StoreInfo> stores = image.liveStores();
    double lowest = Double.MAX_VALUE;
    for (StoreInfo store : stores) {
      if (StoreFilters.leaderTarget(planning, store) == null) {
        lowest = Math.min(lowest, Balance.leaderTargetScore(image, influence, store, tolerance));
      }
    }
    List<Source> sources = new ArrayList<>();
    for (StoreInfo store : stores) {
      if (StoreFilters.leaderSource(planning, store) == null
          && Balance.leaderSourceScore(image, influence, store, tolerance) > lowest) {
        sources.add(new Source(store, Balance.leaderScore(image, store, influence)));
      }
    }
    sources.sort(Comparator.comparingDouble(Source::score).reversed());
    for (Source source : sources) {
      for (int i = 0; i < Math.clamp(MAX_TOTAL_TRIES / sources.size(), 1, MAX_TRIES); i++) {
        Operator operator = transferOut(planning, influence, source.store, tolerance);
        if (operator != null
            && planned.stream().noneMatch(other -> other.regionId() == operator.regionId())) {
          return operator;
        }
      }
    }
    return null;
  }

  private @Nullable Operator transferOut(
      Planning planning, Influence influence, StoreInfo source, long tolerance) {
    ClusterImage image = planning.image();
    RegionInfo region =
        RandomRegion.of(planning, ranges, image.regions().onStore(source.id()).leaders());
    if (region == null
        || planning.operators().operator(region.id()) != null
        || planning.isPinned(region)
        || planning.labels().denies(region, RegionLabels.SCHEDULE)) {
      return null;
    }
    double sourceScore = Balance.leaderSourceScore(image, influence, source, tolerance);
    StoreInfo best = null;
    for (Peer peer : region.voters()) {
      StoreInfo store = image.store(peer.getStoreId());
      if (store == null
          || store.id() == source.id()
          || Balance.leaderTargetScore(image, influence, store, tolerance) >= sourceScore
          || region.isDownOrPendingOn(store.id())
          || !planning.mayLead(region, store.id())
          || !Safeguard.of(planning, region).allowsLeader(store.id())
          || (planning.isHot(region) && !keepsLoadEven(planning, influence, region, store))) {
        continue;
      }
      if (best == null
          || Balance.leaderScore(image, store, influence)
              < Balance.leaderScore(image, best, influence)) {
        best = store;
      }
    }
    if (best == null) {
      return null;
    }
    return planning.plan("balance-leader", OperatorKind.LEADER, region).leader(best.id()).build();
  }

  /**
   * Whether transferring a hot leader keeps the load balanced. The stores' load does not include
   * transfers in flight, so hot leaders move one at a time.
   */
  private static boolean keepsLoadEven(
      Planning planning, Influence influence, RegionInfo region, StoreInfo target) {
    long source = region.leaderStoreId();
    return influence.of(source).leaders() == 0
        && influence.of(target.id()).leaders() == 0
        && planning.hot().transferKeepsBalance(region.id(), source, target.id());
  }
}
