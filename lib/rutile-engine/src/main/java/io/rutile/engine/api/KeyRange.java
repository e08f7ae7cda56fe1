package io.rutile.engine.api;

import java.util.Arrays;

/**
 * Keys from {@code start} on and before {@code end}, where an empty end is no bound. Equal to
 * another with the same bounds.
 */
public final class KeyRange {
  private final byte[] start;
  private final byte[] end;

  public KeyRange(byte[] start, byte[] end) {
    this.start = start;
    this.end = end;
  }

  public byte[] start() {
    return start;
  }

  public byte[] end() {
    return end;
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
}
