package io.rutile.rpc.access;

import io.rutile.base.bytes.Bytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A set of keys, held as sorted ranges that neither overlap nor touch. Immutable. */
public final class KeySet {
  public static final KeySet NONE = new KeySet(List.of());
  public static final KeySet ALL = of(List.of(Range.withPrefix(Bytes.EMPTY)));

  /** The keys in [start, end); an empty end means no upper bound. */
  public record Range(byte[] start, byte[] end) {
    public static Range withPrefix(byte[] prefix) {
      return new Range(prefix, Bytes.prefixEnd(prefix));
    }

    public boolean isEmpty() {
      return end.length > 0 && Bytes.compare(start, end) >= 0;
    }

    public Range intersection(Range other) {
      byte[] laterStart = Bytes.compare(start, other.start) >= 0 ? start : other.start;
      return new Range(laterStart, Bytes.smallerEnd(end, other.end));
    }

    private boolean reaches(byte[] otherEnd) {
      return end.length == 0 || (otherEnd.length > 0 && Bytes.compare(otherEnd, end) <= 0);
    }
  }

  private final Range[] ranges;

  private KeySet(List<Range> ranges) {
    this.ranges = ranges.toArray(Range[]::new);
  }

  /** The union of the ranges. */
  public static KeySet of(Collection<Range> ranges) {
    List<Range> sorted = new ArrayList<>(ranges);
    sorted.sort(Comparator.comparing(Range::start, Bytes.ORDER));
    List<Range> merged = new ArrayList<>();
    for (Range next : sorted) {
      Range last = merged.isEmpty() ? null : merged.getLast();
      if (last == null || (last.end.length > 0 && Bytes.compare(next.start, last.end) > 0)) {
        merged.add(next);
      } else if (!last.reaches(next.end)) {
        merged.set(merged.size() - 1, new Range(last.start, next.end));
      }
    }
    return new KeySet(merged);
  }

  public List<Range> ranges() {
    return List.of(ranges);
  }

  public boolean contains(byte[] key) {
    return rangeOf(key) != null;
  }

  public boolean contains(Range range) {
    Range around = rangeOf(range.start);
    return around != null && around.reaches(range.end);
  }

  boolean containsAll(KeySet other) {
    return other.ranges().stream().allMatch(this::contains);
  }

  boolean overlaps(KeySet other) {
    for (Range range : ranges) {
      for (Range theirs : other.ranges) {
        if (Bytes.overlap(range.start, range.end, theirs.start, theirs.end)) {
          return true;
        }
      }
    }
    return false;
  }

  /** The parts of a range that are in this set, in key order. */
  public List<Range> within(Range range) {
    return ranges().stream().map(range::intersection).filter(part -> !part.isEmpty()).toList();
  }

  private @Nullable Range rangeOf(byte[] key) {
    int low = 0;
    int high = ranges.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      Range range = ranges[middle];
      if (Bytes.compare(key, range.start) < 0) {
        high = middle - 1;
      } else if (range.end.length > 0 && Bytes.compare(key, range.end) >= 0) {
        low = middle + 1;
      } else {
        return range;
      }
    }
    return null;
  }
}
