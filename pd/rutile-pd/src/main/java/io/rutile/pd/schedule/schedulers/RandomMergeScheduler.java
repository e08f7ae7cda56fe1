package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.schedule.checker.RegionMerge;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.Map;

/** Merges random adjacent regions, for testing. */
public final class RandomMergeScheduler implements Scheduler {
  static final String NAME = "random-merge-scheduler";

  private final KeyRanges ranges;

  RandomMergeScheduler(Map<String, ?> settings) {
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
    if (!planning.operators().isAllowed(OperatorKind.MERGE, planning.schedule())) {
      return Proposal.nothing("merge-schedule-limit is reached");
    }
    RegionInfo region = RandomRegion.pick(planning, ranges);
    if (region == null) {
      return Proposal.nothing("no eligible region");
    }
    RegionTree tree = planning.image().regions().tree();
    RegionInfo other = planning.random().nextBoolean() ? tree.before(region) : tree.after(region);
    if (other == null
        || !RegionMerge.isMergeable(planning, region)
        || !RegionMerge.isMergeable(planning, other)
        || RegionMerge.isBoundaryBetween(planning, region, other)
        || RegionMerge.addsPeerToOfflineStore(planning, region, other)) {
      return Proposal.nothing("the selected regions cannot be merged");
    }
    return RegionMerge.merge(planning, "random-merge", OperatorKind.MERGE, region, other);
  }
}
