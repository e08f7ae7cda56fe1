package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Region;
import java.util.List;

/** Detects when a split or merge has fully replaced a region. Stateless. */
final class RegionRanges {
  private RegionRanges() {}

  private static byte[] start(Region region) {
    return region.getStartKey().toByteArray();
  }

  private static byte[] end(Region region) {
    return region.getEndKey().toByteArray();
  }

  private static boolean isAtOrBefore(byte[] end, byte[] start) {
    return end.length > 0 && Bytes.compare(end, start) <= 0;
  }

  /**
   * Returns whether the successors cover the former region's range and none of them is that region
   * in its old epoch.
   */
  static boolean cover(Region former, List<Region> successors) {
    byte[] coveredUpTo = start(former);
    for (Region region : successors) {
      boolean isFormer =
          region.getId() == former.getId()
              && region.getRegionEpoch().getVersion() == former.getRegionEpoch().getVersion();
      if (isFormer || Bytes.compare(start(region), coveredUpTo) > 0) {
        return false;
      }
      coveredUpTo = end(region);
      if (coveredUpTo.length == 0) {
        return true;
      }
    }
    return isAtOrBefore(end(former), coveredUpTo);
  }
}
