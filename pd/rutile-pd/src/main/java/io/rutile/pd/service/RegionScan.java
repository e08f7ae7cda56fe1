package io.rutile.pd.service;

import io.rutile.base.bytes.Bytes;
import io.rutile.meta.etcd.ScanLimiter;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.pdpb.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The regions of some key ranges, read from one {@link RegionImage}. They are in key order and
 * never overlap.
 *
 * @param hole the first scanned keys that no region covers, or null if there are none
 */
record RegionScan(List<RegionInfo> regions, @Nullable Hole hole) {
  /** The longest pause between attempts. Pauses double from 1 ms, and total about 250 ms. */
  private static final long MAX_PAUSE_MILLIS = 128;

  /** The largest limit of a small scan. Clients fill their region caches in far smaller batches. */
  private static final int MAX_SMALL_LIMIT = 1024;

  static boolean isLarge(int limit) {
    return limit <= 0 || limit > MAX_SMALL_LIMIT;
  }

  /** A gap in the region map that begins at {@code start}, within a requested range. */
  record Hole(KeyRange range, byte[] start) {}

  /**
   * Scans, and waits briefly if the result has a hole that a split has just opened. The remaining
   * heartbeats usually arrive within milliseconds, whereas client-go backs off for at least 250 ms
   * when it sees a hole. The region from before the split cannot fill the hole, since it would
   * overlap the regions that have reported. The caller is a virtual thread.
   *
   * @param ranges non-overlapping ranges, in key order
   * @param limit the maximum number of regions, or 0 or less for no limit
   */
  static RegionScan run(Supplier<RegionImage> images, List<KeyRange> ranges, int limit) {
    for (long pauseMillis = 1; ; pauseMillis *= 2) {
      RegionImage image = images.get();
      RegionScan scan = of(image, ranges, limit > 0 ? limit : Integer.MAX_VALUE);
      Hole hole = scan.hole;
      if (hole == null
          || !image.isAwaitingSplitReport(hole.start)
          || pauseMillis > MAX_PAUSE_MILLIS) {
        return scan;
      }
      long pauseNanos = pauseMillis * 1_000_000;
      ScanLimiter.runWithoutPermit(() -> LockSupport.parkNanos(pauseNanos));
    }
  }

  private static RegionScan of(RegionImage image, List<KeyRange> ranges, int limit) {
    List<RegionInfo> found = new ArrayList<>();
    Hole hole = null;
    for (KeyRange range : ranges) {
      if (found.size() == limit) {
        break;
      }
      byte[] start = range.getStartKey().toByteArray();
      byte[] end = range.getEndKey().toByteArray();
      boolean startsInLastRegion = !found.isEmpty() && found.getLast().contains(start);
      int scanLimit = limit - found.size() + (startsInLastRegion ? 1 : 0);
      List<RegionInfo> regions = image.tree().scan(start, end, scanLimit);
      found.addAll(
          startsInLastRegion && !regions.isEmpty() ? regions.subList(1, regions.size()) : regions);
      byte[] missing = firstHole(regions, start, end, regions.size() == scanLimit);
      if (hole == null && missing != null) {
        hole = new Hole(range, missing);
      }
    }
    return new RegionScan(found, hole);
  }

  /** The start of the first hole, or null. Keys cut off by the limit do not count as a hole. */
  private static byte @Nullable [] firstHole(
      List<RegionInfo> regions, byte[] start, byte[] end, boolean isLimitReached) {
    byte[] coveredEnd = start;
    for (RegionInfo region : regions) {
      if (Bytes.compare(region.startKey(), coveredEnd) > 0) {
        return coveredEnd;
      }
      coveredEnd = region.endKey();
    }
    boolean atEnd =
        !regions.isEmpty()
            && (coveredEnd.length == 0 || (end.length > 0 && Bytes.compare(coveredEnd, end) >= 0));
    return atEnd || isLimitReached ? null : coveredEnd;
  }
}
