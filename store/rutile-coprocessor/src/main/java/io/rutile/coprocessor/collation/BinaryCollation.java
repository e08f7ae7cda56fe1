package io.rutile.coprocessor.collation;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Collations that order text by its bytes. */
final class BinaryCollation extends Collation {
  static final Collation BINARY = new BinaryCollation(Characters.BYTES, false, true);
  static final Collation UTF8MB4_BIN = new BinaryCollation(Characters.RUNES, true, false);
  static final Collation UTF8MB4_BIN_WITHOUT_PADDING =
      new BinaryCollation(Characters.RUNES, false, false);
  static final Collation LATIN1_BIN = new BinaryCollation(Characters.RUNES, true, true);

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long FACTOR = 0x9E3779B97F4A7C15L;

  private final boolean padded;
  private final boolean anyBytes;

  private BinaryCollation(Characters characters, boolean padded, boolean anyBytes) {
    super(characters);
    this.padded = padded;
    this.anyBytes = anyBytes;
  }

  @Override
  public int compare(
      byte[] left, int leftFrom, int leftTo, byte[] right, int rightFrom, int rightTo) {
    return Arrays.compareUnsigned(
        left,
        leftFrom,
        end(left, leftFrom, leftTo),
        right,
        rightFrom,
        end(right, rightFrom, rightTo));
  }

  @Override
  public int hash(byte[] text, int from, int to) {
    return hashBytes(text, from, end(text, from, to));
  }

  @Override
  public byte[] sortKey(byte[] text, int from, int to) {
    return Arrays.copyOfRange(text, from, end(text, from, to));
  }

  @Override
  boolean acceptsAnyBytes() {
    return anyBytes;
  }

  private int end(byte[] text, int from, int to) {
    return padded ? withoutPadding(text, from, to) : to;
  }

  /** Hashes eight bytes at a time. */
  private static int hashBytes(byte[] text, int from, int to) {
    long hash = (long) to - from;
    int at = from;
    for (; at <= to - Long.BYTES; at += Long.BYTES) {
      hash = mix(hash ^ (long) LONGS.get(text, at));
    }
    long rest = 0;
    for (; at < to; at++) {
      rest = rest << 8 | text[at] & 0xFF;
    }
    return Long.hashCode(mix(hash ^ rest));
  }

  private static long mix(long value) {
    long product = value * FACTOR;
    return product ^ product >>> 32;
  }
}
