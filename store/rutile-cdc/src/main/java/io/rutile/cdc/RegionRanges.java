package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Region;
import java.util.List;

/** Finds the regions that replace a region after a split or merge. Stateless. */
final class RegionRanges {
  private RegionRanges() {}

  /**
   * The regions that overlap a region's former range.
   *
   * @param current in key order
   */
  static List<Region> successors(Region former, List<Region> current) {
    return current.stream()
        .filter(region -> Bytes.overlap(start(region), end(region), start(former), end(former)))
        .toList();
  }

  private static byte[] start(Region region) {
    return region.getStartKey().toByteArray();
  }

  private static byte[] end(Region region) {
    return region.getEndKey().toByteArray();
  }

  private static boolean isAtOrBefore(byte[] end, byte[] start) {
    return end.length > 0 && Bytes.compare(end, start) <= 0;
  }

  /** Whether the successors are all new and cover the former range. */
  static boolean cover(Region former, List<Region> successors) {
    byte[] reached = start(former);
    for (Region region : successors) {
      boolean isFormer =
          region.getId() == former.getId()
              && region.getRegionEpoch().getVersion() == former.getRegionEpoch().getVersion();
      if (isFormer || Bytes.compare(start(region), reached) > 0) {
        return false;
      }
      reached = end(region);
      if (reached.length == 0) {
        return true;
      }
    }
    return isAtOrBefore(end(former), reached);
  }
}
