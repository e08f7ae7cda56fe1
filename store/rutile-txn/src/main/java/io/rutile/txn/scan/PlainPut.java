package io.rutile.txn.scan;

import io.rutile.base.memory.OffHeap;

/**
 * Parses the most common kind of write record in place: a Put of a short or long value with no
 * other field except txn_source, which imported and replicated rows have. Owned by one thread.
 */
final class PlainPut {
  private static final long CONTINUATION_BITS = 0x8080808080808080L;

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
    long position = endOfVarint(timestampAddress, end);
    if (position == end) {
      valueAddress = 0;
      return OffHeap.getByte(end - 1) >= 0;
    }
    if (end - position < 2 || OffHeap.getByte(position) != 'v') {
      valueAddress = 0;
      return isTxnSource(position, end);
    }
    valueAddress = position + 2;
    valueLength = OffHeap.getByte(position + 1) & 0xFF;
    long valueEnd = valueAddress + valueLength;
    return valueEnd == end || isTxnSource(valueEnd, end);
  }

  private static boolean isTxnSource(long from, long end) {
    return end - from >= 2
        && OffHeap.getByte(from) == 'S'
        && endOfVarint(from + 1, end) == end
        && OffHeap.getByte(end - 1) >= 0;
  }

  private static long endOfVarint(long from, long end) {
    long position = from;
    if (end - position >= Long.BYTES) {
      long lastBytes = ~OffHeap.getLong(position) & CONTINUATION_BITS;
      if (lastBytes != 0) {
        return position + (Long.numberOfTrailingZeros(lastBytes) >>> 3) + 1;
      }
      position += Long.BYTES;
    }
    while (position < end && OffHeap.getByte(position) < 0) {
      position++;
    }
    return position == end ? end : position + 1;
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
    for (long position = timestampAddress; ; position++) {
      byte next = OffHeap.getByte(position);
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
      shift += 7;
    }
  }
}
