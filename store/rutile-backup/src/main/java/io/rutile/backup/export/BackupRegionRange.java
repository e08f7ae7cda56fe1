package io.rutile.backup.export;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Region;
import io.rutile.store.RegionStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;

/**
 * The intersection of one region with a range to back up.
 *
 * @param range encoded keys
 */
record BackupRegionRange(RegionStatus status, KeyRange range) {
  Region region() {
    return status.region();
  }

  /**
   * Splits a range by region, in key order.
   *
   * @param regions the regions by start key
   */
  static List<BackupRegionRange> of(NavigableMap<byte[], RegionStatus> regions, KeyRange range) {
    List<BackupRegionRange> result = new ArrayList<>();
    byte[] first = Objects.requireNonNullElse(regions.floorKey(range.start()), range.start());
    for (RegionStatus status : regions.tailMap(first, true).values()) {
      byte[] start = status.region().getStartKey().toByteArray();
      if (!Bytes.inRange(start, first, range.end())) {
        break;
      }
      byte[] end = status.region().getEndKey().toByteArray();
      byte[] from = Bytes.compare(start, range.start()) > 0 ? start : range.start();
      byte[] to = Bytes.smallerEnd(end, range.end());
      if (to.length == 0 || Bytes.compare(from, to) < 0) {
        result.add(new BackupRegionRange(status, new KeyRange(from, to)));
      }
    }
    return result;
  }
}
