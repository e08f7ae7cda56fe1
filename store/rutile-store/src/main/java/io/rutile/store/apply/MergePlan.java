package io.rutile.store.apply;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.proto.metapb.Region;
import io.rutile.region.RegionErrors;

/** Computes the region metadata at each step of a merge. Pure, so all peers get the same result. */
public final class MergePlan {
  private MergePlan() {}

  /** Whether one region begins where the other ends. */
  public static boolean areAdjacent(Region a, Region b) {
    return isBefore(a, b) || isBefore(b, a);
  }

  private static boolean isBefore(Region a, Region b) {
    return !a.getEndKey().isEmpty() && a.getEndKey().equals(b.getStartKey());
  }

  /** The source after PrepareMerge. The new epoch invalidates all earlier requests. */
  public static Region prepared(Region source) {
    return source.toBuilder()
        .setRegionEpoch(
            source.getRegionEpoch().toBuilder()
                .setVersion(source.getRegionEpoch().getVersion() + 1)
                .setConfVer(source.getRegionEpoch().getConfVer() + 1))
        .build();
  }

  /** The source after RollbackMerge. */
  public static Region rolledBack(Region source) {
    return source.toBuilder()
        .setRegionEpoch(
            source.getRegionEpoch().toBuilder()
                .setVersion(source.getRegionEpoch().getVersion() + 1))
        .build();
  }

  /**
   * The target, extended by the source's range.
   *
   * @throws io.rutile.region.RegionErrorException if they are not adjacent
   */
  public static Region merged(Region target, Region source) {
    Region.Builder merged = target.toBuilder();
    if (isBefore(source, target)) {
      merged.setStartKey(source.getStartKey());
    } else if (isBefore(target, source)) {
      merged.setEndKey(source.getEndKey());
    } else {
      throw RegionErrors.message(
          ErrorCodes.RAFTSTORE_UNKNOWN,
          ErrorCategory.CALLER,
          "regions " + source.getId() + " and " + target.getId() + " are not adjacent");
    }
    long version =
        Math.max(target.getRegionEpoch().getVersion(), source.getRegionEpoch().getVersion()) + 1;
    return merged.setRegionEpoch(target.getRegionEpoch().toBuilder().setVersion(version)).build();
  }
}
