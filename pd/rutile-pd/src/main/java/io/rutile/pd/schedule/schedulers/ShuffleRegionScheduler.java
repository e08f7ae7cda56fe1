package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.proto.metapb.Peer;
import java.util.Map;

/** Moves peers at random, for testing. */
public final class ShuffleRegionScheduler implements Scheduler {
  static final String NAME = "shuffle-region-scheduler";

  private final KeyRanges ranges;

  ShuffleRegionScheduler(Map<String, ?> settings) {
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
    if (!planning.operators().isAllowed(OperatorKind.REGION, planning.schedule())) {
      return Proposal.nothing("region-schedule-limit is reached");
    }
    RegionInfo region = RandomRegion.pick(planning, ranges);
    if (region == null || !Safeguard.of(planning, region).isReplicated()) {
      return Proposal.nothing("no eligible region");
    }
    Peer peer = region.peers().get(planning.random().nextInt(region.peers().size()));
    long target = RandomTarget.of(planning, region, peer.getStoreId(), store -> true);
    if (target == 0) {
      return Proposal.nothing("no other store can accept the selected peer");
    }
    OperatorBuilder builder =
        planning
            .plan("shuffle-region", OperatorKind.REGION, region)
            .mayLead(Safeguard.of(planning, region)::allowsLeader)
            .remove(peer.getStoreId());
    Operator operator =
        (RegionInfo.isLearner(peer) ? builder.addLearner(target) : builder.addVoter(target))
            .build();
    return operator == null ? Proposal.nothing("no peer id is available") : Proposal.of(operator);
  }
}
