package io.rutile.txn.raw;

import io.rutile.proto.kvrpcpb.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The ranges of a batch scan. */
final class RawRanges {
  private RawRanges() {}

  /** Fills in each missing end key, except the last range's, with the next range's start key. */
  static List<KeyRange> fillEndKeys(List<KeyRange> ranges) {
    List<KeyRange> resolved = new ArrayList<>(ranges);
    for (int i = 0; i + 1 < resolved.size(); i++) {
      KeyRange range = resolved.get(i);
      if (range.getEndKey().isEmpty()) {
        resolved.set(i, range.toBuilder().setEndKey(ranges.get(i + 1).getStartKey()).build());
      }
    }
    return resolved;
  }

  /** Checks that each bounded range starts before its end, or after it for a reverse scan. */
  static void check(List<KeyRange> ranges, boolean reverse) {
    for (KeyRange range : ranges) {
      byte[] end = range.getEndKey().toByteArray();
      int cmp = Arrays.compareUnsigned(range.getStartKey().toByteArray(), end);
      if (end.length > 0 && (reverse ? cmp <= 0 : cmp >= 0)) {
        throw RawException.invalidRanges();
      }
    }
  }
}
