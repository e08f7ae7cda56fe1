package io.rutile.verify.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that PD never returns two key ranges for one region ID and epoch version, over a whole run
 * and across leaders. Clients cache regions by ID and epoch.
 */
final class EpochRangeChecker {
  private record Version(long regionId, long version) {}

  private final Map<Version, RegionInfo> firstSeen = new HashMap<>();
  private @Nullable String violation;

  /**
   * Throws if {@link #check} has found a violation. The check itself runs inside a store's call to
   * PD, where an exception would look like a failure of the store.
   */
  void throwIfViolated() {
    if (violation != null) {
      throw new ClusterViolation(violation);
    }
  }

  /** Checks PD's lookup results for the first key of every region and of every hole. */
  void check(RegionImage map) {
    checkLookups(map, Bytes.EMPTY);
    for (RegionInfo region : map.tree().overlaps(Bytes.EMPTY, Bytes.EMPTY)) {
      checkRegion(region);
      checkLookups(map, region.endKey());
    }
  }

  private void checkLookups(RegionImage map, byte[] key) {
    checkRegion(map.find(key));
    checkRegion(map.findPrevious(key));
  }

  private void checkRegion(@Nullable RegionInfo region) {
    if (region == null) {
      return;
    }
    RegionInfo first =
        firstSeen.putIfAbsent(new Version(region.id(), region.epoch().getVersion()), region);
    if (first != null && !first.hasSameRange(region)) {
      violation = "PD gave two ranges for one epoch: " + first + " and " + region;
    }
  }
}
