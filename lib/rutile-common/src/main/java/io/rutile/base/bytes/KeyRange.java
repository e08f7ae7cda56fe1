package io.rutile.base.bytes;

import java.util.Arrays;

/**
 * The keys in [start, end), where an empty end means no upper bound. Ranges with the same bounds
 * are equal. Whether the keys are encoded is up to the code that holds the range.
 */
public record KeyRange(byte[] start, byte[] end) {
  public static final KeyRange ALL = new KeyRange(Bytes.EMPTY, Bytes.EMPTY);

  public static KeyRange withPrefix(byte[] prefix) {
    return new KeyRange(prefix, Bytes.prefixEnd(prefix));
  }

  public boolean isEmpty() {
    return end.length > 0 && Bytes.compare(start, end) >= 0;
  }

  public boolean overlaps(KeyRange other) {
    return !intersection(other).isEmpty();
  }

  /** The keys in both ranges; the result may be {@linkplain #isEmpty empty}. */
  public KeyRange intersection(KeyRange other) {
    byte[] laterStart = Bytes.compare(start, other.start) >= 0 ? start : other.start;
    return new KeyRange(laterStart, Bytes.smallerEnd(end, other.end));
  }

  /** The smallest range that contains both. */
  public KeyRange span(KeyRange other) {
    return new KeyRange(
        Bytes.compare(start, other.start) <= 0 ? start : other.start,
        Arrays.equals(Bytes.smallerEnd(end, other.end), end) ? other.end : end);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyRange range
        && Arrays.equals(start, range.start)
        && Arrays.equals(end, range.end);
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(start) + Arrays.hashCode(end);
  }

  @Override
  public String toString() {
    return "[" + Bytes.hex(start) + ", " + (end.length == 0 ? "inf" : Bytes.hex(end)) + ")";
  }
}
