package io.rutile.rpc.access;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A set of keys, held as sorted ranges that neither overlap nor touch. Immutable. */
public final class KeySet {
  public static final KeySet NONE = new KeySet(List.of());
  public static final KeySet ALL = of(List.of(KeyRange.ALL));

  private final KeyRange[] ranges;

  private KeySet(List<KeyRange> ranges) {
    this.ranges = ranges.toArray(KeyRange[]::new);
  }

  /** The union of the ranges. */
  public static KeySet of(Collection<KeyRange> ranges) {
    List<KeyRange> sorted = new ArrayList<>(ranges);
    sorted.sort(Comparator.comparing(KeyRange::start, Bytes.ORDER));
    List<KeyRange> merged = new ArrayList<>();
    for (KeyRange next : sorted) {
      KeyRange last = merged.isEmpty() ? null : merged.getLast();
      if (last == null || (last.end().length > 0 && Bytes.compare(next.start(), last.end()) > 0)) {
        merged.add(next);
      } else if (!extendsTo(last, next.end())) {
        merged.set(merged.size() - 1, new KeyRange(last.start(), next.end()));
      }
    }
    return new KeySet(merged);
  }

  public List<KeyRange> ranges() {
    return List.of(ranges);
  }

  public boolean contains(byte[] key) {
    return rangeOf(key) != null;
  }

  public boolean contains(KeyRange range) {
    KeyRange enclosing = rangeOf(range.start());
    return enclosing != null && extendsTo(enclosing, range.end());
  }

  boolean containsAll(KeySet other) {
    return other.ranges().stream().allMatch(this::contains);
  }

  boolean overlaps(KeySet other) {
    for (KeyRange range : ranges) {
      for (KeyRange otherRange : other.ranges) {
        if (Bytes.overlap(range.start(), range.end(), otherRange.start(), otherRange.end())) {
          return true;
        }
      }
    }
    return false;
  }

  /** The parts of a range that are in this set, in key order. */
  public List<KeyRange> intersect(KeyRange range) {
    return ranges().stream()
        .map(range::intersection)
        .filter(overlap -> !overlap.isEmpty())
        .toList();
  }

  private static boolean extendsTo(KeyRange range, byte[] end) {
    return range.end().length == 0 || (end.length > 0 && Bytes.compare(end, range.end()) <= 0);
  }

  private @Nullable KeyRange rangeOf(byte[] key) {
    int low = 0;
    int high = ranges.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      KeyRange range = ranges[middle];
      if (Bytes.compare(key, range.start()) < 0) {
        high = middle - 1;
      } else if (range.end().length > 0 && Bytes.compare(key, range.end()) >= 0) {
        low = middle + 1;
      } else {
        return range;
      }
    }
    return null;
  }
}
