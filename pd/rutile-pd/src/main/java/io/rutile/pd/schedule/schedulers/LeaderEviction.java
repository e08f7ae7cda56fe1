package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/** Creates operators that evict leaders, one batch per store in each scheduler run. Stateless. */
final class LeaderEviction {
  /** The setting for how many leaders leave a store per scheduler run. */
  static final String BATCH = "batch";

  private static final int DEFAULT_BATCH = 3;
  private static final int MAX_BATCH = 10;

  private LeaderEviction() {}

  static int batch(Map<String, ?> settings) {
    return Settings.integer(settings, BATCH, DEFAULT_BATCH, 1, MAX_BATCH);
  }

  static Proposal propose(Planning planning, String description, Predicate<StoreInfo> isSource) {
    return propose(planning, description, isSource, DEFAULT_BATCH);
  }

  static Proposal propose(
      Planning planning, String description, Predicate<StoreInfo> isSource, int batch) {
    return propose(planning, description, isSource, store -> KeyRanges.ALL, batch);
  }

  /** {@code ranges} gives the key ranges to evict from each store. */
  static Proposal propose(
      Planning planning,
      String description,
      Predicate<StoreInfo> isSource,
      Function<StoreInfo, KeyRanges> ranges,
      int batch) {
    List<Operator> operators = new ArrayList<>();
    for (StoreInfo store : planning.image().liveStores()) {
      if (isSource.test(store)) {
        evict(planning, description, store, ranges.apply(store), batch, operators);
      }
    }
    return operators.isEmpty()
        ? Proposal.nothing("no leader needs to be, or can be, evicted")
        : Proposal.ofIndependent(operators);
  }

  private static void evict(
      Planning planning,
      String description,
      StoreInfo store,
      KeyRanges ranges,
      int batch,
      List<Operator> operators) {
    LongTree<Boolean> leaders = planning.image().regions().onStore(store.id()).leaders();
    for (int i = 0; i < Math.min(batch, leaders.size()); i++) {
      RegionInfo region = RandomRegion.of(planning, ranges, leaders);
      if (region == null || planning.operators().operator(region.id()) != null) {
        continue;
      }
      Operator operator =
          planning
              .plan(description, OperatorKind.ADMIN, region)
              .mayLead(Safeguard.of(planning, region)::allowsLeader)
              .evictLeader()
              .build();
      if (operator != null
          && operators.stream().noneMatch(other -> other.regionId() == region.id())) {
        operators.add(operator);
      }
    }
  }
}
