package io.rutile.client;

import static java.util.Objects.requireNonNull;

/**
 * The keys from {@code start} up to but excluding {@code end}.
 *
 * @param start the first key of the range
 * @param end the first key after the range; empty if there is no upper bound
 */
public record Range(Bytes start, Bytes end) {
  /**
   * Creates a range.
   *
   * @throws IllegalArgumentException if {@code end} is below {@code start}
   */
  public Range {
    requireNonNull(start, "start");
    if (!end.isEmpty() && start.compareTo(end) > 0) {
      throw new IllegalArgumentException(
          "range starts at \""
              + start
              + "\", after its end \""
              + end
              + "\"; to scan backwards, call reverse() on the scan");
    }
  }

  /** Returns the range of all keys. */
  public static Range all() {
    return new Range(Bytes.EMPTY, Bytes.EMPTY);
  }

  /** Returns the keys from {@code start} up to but excluding {@code end}. */
  public static Range of(Bytes start, Bytes end) {
    return new Range(start, end);
  }

  /** Returns {@code start} and all keys above it. */
  public static Range from(Bytes start) {
    return new Range(start, Bytes.EMPTY);
  }

  /** Returns the keys that begin with {@code prefix}. */
  public static Range prefix(Bytes prefix) {
    return new Range(prefix, Bytes.wrap(io.rutile.base.bytes.Bytes.prefixEnd(prefix.array())));
  }

  /**
   * Returns the keys of this range that are above {@code key}, to continue a scan that ended there.
   */
  public Range after(Bytes key) {
    Bytes next = Bytes.wrap(io.rutile.base.bytes.Bytes.next(key.array()));
    if (next.compareTo(start) <= 0) {
      return this;
    }
    return new Range(contains(next) ? next : end, end);
  }

  /**
   * Returns the keys of this range that are below {@code key}, to continue a reverse scan that
   * ended there.
   */
  public Range before(Bytes key) {
    if (key.isEmpty()) { // An empty end would mean no upper bound.
      Bytes lowest = Bytes.wrap(new byte[1]);
      return new Range(lowest, lowest);
    }
    if (key.compareTo(start) <= 0) {
      return new Range(start, start);
    }
    return contains(key) ? new Range(start, key) : this;
  }

  /** Returns whether a key is in this range. */
  public boolean contains(Bytes key) {
    return io.rutile.base.bytes.Bytes.inRange(key.array(), start.array(), end.array());
  }

  @Override
  public String toString() {
    return "[" + start + ", " + (end.isEmpty() ? "+inf" : end) + ")";
  }
}
