package io.rutile.txn.scan;

import io.rutile.base.memory.OffHeap;

/**
 * Parses the most common kind of write record in place: a Put of a short or long value with no
 * other field except txn_source, which imported and replicated rows have. Owned by one thread.
 */
final class PlainPut {
  private static final long CONTINUES = 0x8080808080808080L;

  private long timestampAddress;
  private long valueAddress;
  private int valueLength;

  /** Parses a record, and returns whether it is a plain Put. */
  boolean read(long address, int length) {
    if (length < 2 || OffHeap.getByte(address) != 'P') {
      return false;
    }
    long end = address + length;
    timestampAddress = address + 1;
    long at = endOfVarint(timestampAddress, end);
    if (at == end) {
      valueAddress = 0;
      return OffHeap.getByte(end - 1) >= 0;
    }
    if (end - at < 2 || OffHeap.getByte(at) != 'v') {
      valueAddress = 0;
      return isSource(at, end);
    }
    valueAddress = at + 2;
    valueLength = OffHeap.getByte(at + 1) & 0xFF;
    long rest = valueAddress + valueLength;
    return rest == end || isSource(rest, end);
  }

  private static boolean isSource(long from, long end) {
    return end - from >= 2
        && OffHeap.getByte(from) == 'S'
        && endOfVarint(from + 1, end) == end
        && OffHeap.getByte(end - 1) >= 0;
  }

  private static long endOfVarint(long from, long end) {
    long at = from;
    if (end - at >= Long.BYTES) {
      long stops = ~OffHeap.getLong(at) & CONTINUES;
      if (stops != 0) {
        return at + (Long.numberOfTrailingZeros(stops) >>> 3) + 1;
      }
      at += Long.BYTES;
    }
    while (at < end && OffHeap.getByte(at) < 0) {
      at++;
    }
    return at == end ? end : at + 1;
  }

  /** Whether the value is inlined, rather than in the default CF. */
  boolean isShort() {
    return valueAddress != 0;
  }

  long valueAddress() {
    return valueAddress;
  }

  int valueLength() {
    return valueLength;
  }

  long startTs() {
    long value = 0;
    int shift = 0;
    for (long at = timestampAddress; ; at++) {
      byte next = OffHeap.getByte(at);
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
      shift += 7;
    }
  }
}
