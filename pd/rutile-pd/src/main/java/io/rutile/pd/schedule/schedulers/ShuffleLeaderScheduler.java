package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Transfers leaders at random, for testing. */
public final class ShuffleLeaderScheduler implements Scheduler {
  static final String NAME = "shuffle-leader-scheduler";

  private final KeyRanges ranges;

  ShuffleLeaderScheduler(Map<String, ?> settings) {
    this.ranges = KeyRanges.parse(settings.get(SchedulerFactory.RANGES));
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Map<String, Object> settings() {
    return Map.of(SchedulerFactory.RANGES, ranges.toJson());
  }

  @Override
  public Proposal propose(Planning planning) {
    if (!planning.operators().isAllowed(OperatorKind.LEADER, planning.schedule())) {
      return Proposal.nothing("leader-schedule-limit is reached");
    }
    RegionInfo region = RandomRegion.pick(planning, ranges);
    if (region == null) {
      return Proposal.nothing("no eligible region");
    }
    Safeguard safeguard = Safeguard.of(planning, region);
    List<Long> targets = new ArrayList<>();
    for (Peer peer : region.voters()) {
      StoreInfo store = planning.image().store(peer.getStoreId());
      if (store != null
          && store.id() != region.leaderStoreId()
          && StoreFilters.leaderTarget(planning, store) == null
          && safeguard.allowsLeader(store.id())) {
        targets.add(store.id());
      }
    }
    if (targets.isEmpty()) {
      return Proposal.nothing("no other peer of the selected region can become leader");
    }
    long target = targets.get(planning.random().nextInt(targets.size()));
    Operator operator =
        planning.plan("shuffle-leader", OperatorKind.LEADER, region).leader(target).build();
    return operator == null ? Proposal.nothing("nothing to do") : Proposal.of(operator);
  }
}
