package io.rutile.client.internal.route;

import io.rutile.base.bytes.Bytes;

/** A scan of the user's keys in [start, end), in either direction. An empty end is unbounded. */
public record ScanSpec(byte[] start, byte[] end, boolean reverse, boolean keysOnly, long limit) {
  public boolean isEmpty() {
    return limit <= 0 || (end.length > 0 && Bytes.compare(start, end) >= 0);
  }

  public ScanSpec withLimit(long newLimit) {
    return new ScanSpec(start, end, reverse, keysOnly, newLimit);
  }
}
