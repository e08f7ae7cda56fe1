package io.rutile.base.bytes;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;

/**
 * Helpers for byte array keys, which are always compared as unsigned bytes. An array must not be
 * modified once it has been passed to or returned from a method.
 */
public final class Bytes {
  /** The empty key, which means unbounded as either end of a range. */
  public static final byte[] EMPTY = new byte[0];

  /** Unsigned lexicographic order, the order of keys. */
  public static final Comparator<byte[]> ORDER = Arrays::compareUnsigned;

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private Bytes() {}

  public static int compare(byte[] a, byte[] b) {
    return Arrays.compareUnsigned(a, b);
  }

  public static boolean startsWith(byte[] key, byte[] prefix) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }

  public static byte[] concat(byte[] a, byte[] b) {
    byte[] joined = Arrays.copyOf(a, a.length + b.length);
    System.arraycopy(b, 0, joined, a.length, b.length);
    return joined;
  }

  /** The smallest key greater than {@code key}: the key with a zero byte appended. */
  public static byte[] next(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  /**
   * The smallest key greater than every key that starts with {@code prefix}. Returns {@link #EMPTY}
   * (unbounded) if the prefix consists only of 0xFF bytes.
   */
  public static byte[] prefixEnd(byte[] prefix) {
    for (int i = prefix.length - 1; i >= 0; i--) {
      if (prefix[i] != (byte) 0xFF) {
        byte[] end = Arrays.copyOf(prefix, i + 1);
        end[i]++;
        return end;
      }
    }
    return EMPTY;
  }

  /** Upper-case hex without separators, the form of keys in logs and in PD's HTTP API. */
  public static String hex(byte[] key) {
    return HEX.formatHex(key);
  }

  /** Whether {@code key} is in [start, end). An empty end means unbounded. */
  public static boolean inRange(byte[] key, byte[] start, byte[] end) {
    return compare(key, start) >= 0 && (end.length == 0 || compare(key, end) < 0);
  }

  /** Whether two ranges have keys in common; an empty end means no upper bound. */
  public static boolean overlap(byte[] start, byte[] end, byte[] otherStart, byte[] otherEnd) {
    return (otherEnd.length == 0 || compare(start, otherEnd) < 0)
        && (end.length == 0 || compare(otherStart, end) < 0);
  }

  /** The smaller of two upper bounds, where an empty one means unbounded. */
  public static byte[] smallerEnd(byte[] a, byte[] b) {
    if (a.length == 0) {
      return b;
    }
    return b.length == 0 || compare(a, b) < 0 ? a : b;
  }
}
