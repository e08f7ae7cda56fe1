package io.rutile.pd.schedule.schedulers;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.schedule.plan.Planning;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Picks random regions. Stateless. */
final class RandomRegion {
  /** How many regions to sample from a key range in search of one in a given set. */
  private static final int MAX_SAMPLES = 32;

  private RandomRegion() {}

  /**
   * Picks a region within the ranges. Returns null if the picked region is unhealthy, has no leader
   * or has an operator.
   */
  static @Nullable RegionInfo pick(Planning planning, KeyRanges ranges) {
    RegionInfo region = within(planning, ranges);
    boolean usable =
        region != null
            && region.leader() != null
            && region.isHealthy()
            && !region.inJointState()
            && planning.operators().operator(region.id()) == null;
    return usable ? region : null;
  }

  /** Picks a region of the set within the ranges, or returns null if sampling finds none. */
  static @Nullable RegionInfo of(Planning planning, KeyRanges ranges, LongTree<Boolean> set) {
    if (set.size() == 0) {
      return null;
    }
    if (ranges.isAll()) {
      return planning.image().regions().region(set.keyAt(planning.random().nextInt(set.size())));
    }
    for (int i = 0; i < MAX_SAMPLES; i++) {
      RegionInfo region = within(planning, ranges);
      if (region != null && set.get(region.id()) != null) {
        return region;
      }
    }
    return null;
  }

  private static @Nullable RegionInfo within(Planning planning, KeyRanges ranges) {
    RegionTree tree = planning.image().regions().tree();
    List<KeyRange> all = ranges.ranges();
    KeyRange range =
        all.isEmpty()
            ? new KeyRange(Bytes.EMPTY, Bytes.EMPTY)
            : all.get(planning.random().nextInt(all.size()));
    int from = tree.rank(range.start());
    int to = range.end().length == 0 ? tree.size() : tree.rank(range.end());
    if (to <= from) {
      return null;
    }
    RegionInfo region = tree.at(from + planning.random().nextInt(to - from));
    return ranges.covers(region) ? region : null;
  }
}
