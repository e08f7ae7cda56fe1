package io.rutile.pd.schedule.checker;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges a small region into a neighbour. First the small one's peers are brought to the stores of
 * the neighbour. Regions that split lately, and everything for a while after start, are left alone.
 *
 * <p>Owned by: the cluster loop.
 */
public final class MergeChecker {
  /** A neighbour larger than this, in MiB, is not merged into. */
  private static final long MAX_TARGET_MIB = 500;

  private static final long SWEEP_NANOS = 1_000_000_000L;

  /** About as many regions as the heap holds. Splits that fail use up IDs too. */
  private static final long SPLITS_MAX = Share.PD_METADATA.bytes() >> 10;

  private final long startNanos;
  private final SequencedMap<Long, Long> splitNanos = new LinkedHashMap<>();

  private long sweptNanos;

  public MergeChecker(long startNanos) {
    this.startNanos = startNanos;
    this.sweptNanos = startNanos;
  }

  /** The region came out of a split. */
  public void noteSplit(long regionId, long nowNanos) {
    splitNanos.putLast(regionId, nowNanos);
    if (splitNanos.size() > SPLITS_MAX) {
      splitNanos.pollFirstEntry();
    }
  }

  /** Forgets splits that are long past. */
  public void tick(ClusterImage image) {
    long now = image.nowNanos();
    if (!splitNanos.isEmpty() && now - sweptNanos > SWEEP_NANOS) {
      sweptNanos = now;
      long wait = image.config().schedule().splitMergeInterval().duration().toNanos();
      splitNanos.values().removeIf(at -> now - at > wait);
    }
  }

  public Proposal check(Planning planning, RegionInfo region) {
    ScheduleConfig config = planning.schedule();
    long now = planning.image().nowNanos();
    long wait = config.splitMergeInterval().duration().toNanos();
    if (config.maxMergeRegionSize() == 0 || now - startNanos < wait) {
      return Proposal.nothing("region merge is disabled, or the PD leader started recently");
    }
    if (splitNanos.containsKey(region.id())) {
      return Proposal.nothing("region was split recently");
    }
    if (region.sizeMib() > config.maxMergeRegionSize()
        || region.flow().keys() > config.effectiveMaxMergeRegionKeys()) {
      return Proposal.nothing("region is too large to merge");
    }
    if (!RegionMerge.isSound(planning, region)) {
      return Proposal.nothing("region is unhealthy or not fully replicated");
    }
    if (planning.isHot(region)) {
      return Proposal.nothing("region is hot");
    }
    RegionInfo target = neighbour(planning, region);
    if (target == null) {
      return Proposal.nothing("no adjacent region is a valid merge target");
    }
    return wouldSplitAgain(config, region, target)
        ? Proposal.nothing("the merged region would be split again")
        : RegionMerge.merge(planning, "merge-region", OperatorKind.MERGE, region, target);
  }

  /**
   * Whether the two together are so large that a store splits them, and what is left over would be
   * small enough to be merged again.
   */
  private static boolean wouldSplitAgain(ScheduleConfig config, RegionInfo a, RegionInfo b) {
    long mib = a.sizeMib() + b.sizeMib();
    long keys = a.flow().keys() + b.flow().keys();
    return isSplitAgain(
            mib, RegionFlow.STORE_MAX_MIB, RegionFlow.STORE_SPLIT_MIB, config.maxMergeRegionSize())
        || isSplitAgain(
            keys,
            RegionFlow.STORE_MAX_KEYS,
            RegionFlow.STORE_SPLIT_KEYS,
            config.effectiveMaxMergeRegionKeys());
  }

  private static boolean isSplitAgain(long merged, long most, long part, long small) {
    long rest = merged % part;
    return merged >= most && rest != 0 && rest <= small;
  }

  private @Nullable RegionInfo neighbour(Planning planning, RegionInfo region) {
    RegionImage regions = planning.image().regions();
    RegionInfo next = usable(planning, region, regions.tree().after(region));
    RegionInfo previous =
        planning.schedule().enableOneWayMerge()
            ? null
            : usable(planning, region, regions.tree().before(region));
    if (next == null || (previous != null && previous.sizeMib() < next.sizeMib())) {
      return previous;
    }
    return next;
  }

  private @Nullable RegionInfo usable(
      Planning planning, RegionInfo region, @Nullable RegionInfo target) {
    return target != null
            && !RegionMerge.isBoundaryBetween(planning, region, target)
            && target.sizeMib() <= MAX_TARGET_MIB
            && !splitNanos.containsKey(target.id())
            && !planning.isHot(target)
            && !RegionMerge.burdensLeavingStore(planning, region, target)
            && RegionMerge.isSound(planning, target)
        ? target
        : null;
  }
}
