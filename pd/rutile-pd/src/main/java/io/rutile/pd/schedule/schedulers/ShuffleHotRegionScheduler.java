package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Moves the leader peers of hot regions to random stores, for testing. */
public final class ShuffleHotRegionScheduler implements Scheduler {
  static final String NAME = "shuffle-hot-region-scheduler";

  private static final String LIMIT = "limit";
  private static final int MAX_LIMIT = 1000;

  private final int limit;

  ShuffleHotRegionScheduler(Map<String, ?> settings) {
    this.limit = Settings.integer(settings, LIMIT, 1, 1, MAX_LIMIT);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Map<String, Object> settings() {
    return Map.of(LIMIT, limit);
  }

  @Override
  public Proposal propose(Planning planning) {
    if (planning.operators().count(OperatorKind.HOT_REGION) >= limit
        || !planning.operators().isAllowed(OperatorKind.HOT_REGION, planning.schedule())) {
      return Proposal.nothing("hot-region-schedule-limit is reached");
    }
    HotKind kind = planning.random().nextBoolean() ? HotKind.READ : HotKind.WRITE;
    List<HotPeer> leaders = new ArrayList<>();
    for (StoreInfo store : planning.image().liveStores()) {
      for (HotPeer peer : planning.hot().onStore(kind, store.id())) {
        if (peer.leader()) {
          leaders.add(peer);
        }
      }
    }
    if (leaders.isEmpty()) {
      return Proposal.nothing("no region is hot");
    }
    HotPeer selected = leaders.get(planning.random().nextInt(leaders.size()));
    RegionInfo region = planning.image().regions().region(selected.regionId());
    if (region == null
        || region.leaderStoreId() != selected.storeId()
        || !region.isHealthy()
        || region.inJointState()
        || planning.operators().operator(region.id()) != null) {
      return Proposal.nothing("the selected region cannot be moved");
    }
    return move(planning, region);
  }

  private static Proposal move(Planning planning, RegionInfo region) {
    long source = region.leaderStoreId();
    long target =
        RandomTarget.of(
            planning, region, source, store -> StoreFilters.leaderTarget(planning, store) == null);
    if (target == 0) {
      return Proposal.nothing("no other store can accept the selected region");
    }
    Operator operator =
        planning
            .plan("shuffle-hot-region", OperatorKind.HOT_REGION, region)
            .addVoter(target)
            .remove(source)
            .leader(target)
            .build();
    return operator == null ? Proposal.nothing("no peer id is available") : Proposal.of(operator);
  }
}
