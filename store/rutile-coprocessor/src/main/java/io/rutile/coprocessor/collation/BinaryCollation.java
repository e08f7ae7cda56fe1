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
  private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

  private final boolean padded;
  private final boolean acceptsAnyBytes;

  private BinaryCollation(Characters characters, boolean padded, boolean acceptsAnyBytes) {
    super(characters);
    this.padded = padded;
    this.acceptsAnyBytes = acceptsAnyBytes;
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
    return acceptsAnyBytes;
  }

  private int end(byte[] text, int from, int to) {
    return padded ? unpaddedEnd(text, from, to) : to;
  }

  /** Hashes eight bytes at a time. */
  private static int hashBytes(byte[] text, int from, int to) {
    long hash = (long) to - from;
    int pos = from;
    for (; pos <= to - Long.BYTES; pos += Long.BYTES) {
      hash = mix(hash ^ (long) LONGS.get(text, pos));
    }
    long rest = 0;
    for (; pos < to; pos++) {
      rest = rest << 8 | text[pos] & 0xFF;
    }
    return Long.hashCode(mix(hash ^ rest));
  }

  private static long mix(long value) {
    long product = value * HASH_MULTIPLIER;
    return product ^ product >>> 32;
  }
}
