package io.rutile.pd.schedule.checker;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges a small region into a neighbor, after moving its peers to the neighbor's stores. Regions
 * are not merged for {@code split-merge-interval} after they split, or after the PD leader starts.
 *
 * <p>Owned by: the cluster loop.
 */
public final class MergeChecker {

  private static final long SWEEP_NANOS = 1_000_000_000L;

  /**
   * The limit on recorded splits, which is about the number of regions that fit in the heap. A
   * limit is needed because failed splits also allocate region IDs.
   */
  private static final long MAX_RECORDED_SPLITS = Share.PD_METADATA.bytes() >> 10;

  private final long startNanos;
  private final SequencedMap<Long, Long> splitNanos = new LinkedHashMap<>();

  private long sweptNanos;

  public MergeChecker(long startNanos) {
    this.startNanos = startNanos;
    this.sweptNanos = startNanos;
  }

  /** Records that the region resulted from a split. */
  public void recordSplit(long regionId, long nowNanos) {
    splitNanos.putLast(regionId, nowNanos);
    if (splitNanos.size() > MAX_RECORDED_SPLITS) {
      splitNanos.pollFirstEntry();
    }
  }

  /** Drops the splits older than {@code split-merge-interval}. */
  public void tick(ClusterImage image) {
    long now = image.nowNanos();
    if (!splitNanos.isEmpty() && now - sweptNanos > SWEEP_NANOS) {
      sweptNanos = now;
      long intervalNanos = image.config().schedule().splitMergeInterval().duration().toNanos();
      splitNanos.values().removeIf(splitTime -> now - splitTime > intervalNanos);
    }
  }

  public Proposal check(Planning planning, RegionInfo region) {
    ScheduleConfig config = planning.schedule();
    long now = planning.image().nowNanos();
    long intervalNanos = config.splitMergeInterval().duration().toNanos();
    if (config.maxMergeRegionSize() == 0 || now - startNanos < intervalNanos) {
      return Proposal.nothing("region merge is disabled, or the PD leader started recently");
    }
    if (splitNanos.containsKey(region.id())) {
      return Proposal.nothing("region was split recently");
    }
    if (!isSmall(config, region)) {
      return Proposal.nothing("region is too large to merge");
    }
    if (hasStaleSize(planning.image(), region)) {
      return Proposal.nothing("region's leader has not measured it yet");
    }
    if (!RegionMerge.isMergeable(planning, region)) {
      return Proposal.nothing("region is unhealthy or not fully replicated");
    }
    if (planning.isHot(region)) {
      return Proposal.nothing("region is hot");
    }
    RegionInfo target = selectTarget(planning, region);
    if (target == null) {
      return Proposal.nothing("no adjacent region is a valid merge target");
    }
    return RegionMerge.merge(planning, "merge-region", OperatorKind.MERGE, region, target);
  }

  public static boolean isSmall(ScheduleConfig config, RegionInfo region) {
    return region.sizeMib() <= config.maxMergeRegionSize()
        && region.flow().keys() <= config.effectiveMaxMergeRegionKeys();
  }

  /**
   * Whether the region counts as non-empty only because of an earlier leader's report, which a
   * merge would propagate. Always false if the leader's store reports no {@link
   * StoreInfo#constraints}: it may run Rutile 0.4, which never reports a size for an empty region.
   */
  private static boolean hasStaleSize(ClusterImage image, RegionInfo region) {
    if (region.flow().measured() || region.sizeMib() <= 1) {
      return false;
    }
    StoreInfo store = image.store(region.leaderStoreId());
    return store != null && store.constraints() != null;
  }

  /**
   * Whether a store might split the merged region. False if either region is empty, since the merge
   * then adds no data.
   */
  private static boolean wouldSplitAgain(ClusterImage image, RegionInfo source, RegionInfo target) {
    if (source.isEmpty() || target.isEmpty()) {
      return false;
    }
    // Each size is rounded down to whole MiB.
    long bytes = (source.sizeMib() + target.sizeMib() + 2) << 20;
    return image
        .regionSizes(target)
        .isOversized(bytes, source.flow().keys() + target.flow().keys());
  }

  private @Nullable RegionInfo selectTarget(Planning planning, RegionInfo region) {
    RegionImage regions = planning.image().regions();
    RegionInfo next = validTarget(planning, region, regions.tree().after(region));
    RegionInfo previous =
        planning.schedule().enableOneWayMerge()
            ? null
            : validTarget(planning, region, regions.tree().before(region));
    if (next == null || (previous != null && previous.sizeMib() < next.sizeMib())) {
      return previous;
    }
    return next;
  }

  private @Nullable RegionInfo validTarget(
      Planning planning, RegionInfo region, @Nullable RegionInfo target) {
    return target != null
            && !RegionMerge.isBoundaryBetween(planning, region, target)
            && !hasStaleSize(planning.image(), target)
            && !wouldSplitAgain(planning.image(), region, target)
            && !splitNanos.containsKey(target.id())
            && !planning.isHot(target)
            && !RegionMerge.addsPeerToOfflineStore(planning, region, target)
            && RegionMerge.isMergeable(planning, target)
        ? target
        : null;
  }
}
