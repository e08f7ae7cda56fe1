package io.rutile.base.codec;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import java.util.Arrays;

/**
 * The memory-comparable encoding of byte strings. It preserves order, and no encoding is a prefix
 * of another, so order is also preserved when a suffix such as a timestamp is appended.
 *
 * <p>The input is split into groups of eight bytes, the last of which is padded with zeros. Each
 * group is followed by a marker: 0xFF minus the number of padding bytes. A full group is always
 * followed by another group.
 *
 * <p>Stateless. Bad input fails with {@link CorruptionException}.
 */
public final class MemComparable {
  public static final int GROUP = 8;
  public static final int STEP = GROUP + 1;
  public static final int FULL = 0xFF;

  private MemComparable() {}

  /** Length of the encoded form of {@code length} bytes. */
  public static int encodedLength(int length) {
    return Math.multiplyExact(length / GROUP + 1, STEP);
  }

  public static byte[] encode(byte[] plain) {
    byte[] out = new byte[encodedLength(plain.length)];
    encode(plain, 0, plain.length, out, 0);
    return out;
  }

  /**
   * Encodes {@code plain[from, from + length)} into {@code out}, starting at index {@code at}.
   * Returns the index after the encoding.
   */
  public static int encode(byte[] plain, int from, int length, byte[] out, int at) {
    int source = from;
    int end = from + length;
    int target = at;
    while (end - source >= GROUP) {
      Numbers.putLong(out, target, Numbers.getLong(plain, source));
      out[target + GROUP] = (byte) FULL;
      source += GROUP;
      target += STEP;
    }
    int rest = end - source;
    Numbers.putLong(out, target, 0);
    System.arraycopy(plain, source, out, target, rest);
    out[target + GROUP] = (byte) (FULL - (GROUP - rest));
    return target + STEP;
  }

  /** Decodes an array that holds exactly one encoded string. */
  public static byte[] decode(byte[] encoded) {
    return decode(encoded, 0, encoded.length);
  }

  /** Decodes {@code encoded[from, to)}, which must be exactly one encoded string. */
  public static byte[] decode(byte[] encoded, int from, int to) {
    if (encodedEnd(encoded, from, to) != to) {
      throw bad("trailing bytes after the last group", from);
    }
    int groups = (to - from) / STEP;
    int padding = FULL - (encoded[to - 1] & 0xFF);
    byte[] out = new byte[groups * GROUP - padding];
    int target = 0;
    for (int at = from; at < to; at += STEP) {
      int count = Math.min(GROUP, out.length - target);
      System.arraycopy(encoded, at, out, target, count);
      target += count;
    }
    return out;
  }

  /**
   * Validates the encoded string that starts at {@code from}, and returns the index after it.
   *
   * @throws CorruptionException if it is truncated or malformed
   */
  public static int encodedEnd(byte[] encoded, int from, int to) {
    int at = from;
    while (to - at >= STEP) {
      int padding = FULL - (encoded[at + GROUP] & 0xFF);
      if (padding == 0) {
        at += STEP;
        continue;
      }
      if (padding > GROUP) {
        throw bad("bad marker byte", at + GROUP);
      }
      long group = Numbers.getLong(encoded, at);
      long padMask = padding == GROUP ? -1L : (1L << (padding * 8)) - 1;
      if ((group & padMask) != 0) {
        throw bad("non-zero padding", at);
      }
      return at + STEP;
    }
    throw bad("truncated group", at);
  }

  /**
   * The smallest string whose encoding is at least {@code bound}, which may be arbitrary bytes. The
   * strings with encodings in [a, b) are thus those in [{@code ceiling(a)}, {@code ceiling(b)}).
   */
  public static byte[] ceiling(byte[] bound) {
    byte[] out = new byte[bound.length];
    int length = 0;
    int at = 0;
    for (; bound.length - at >= STEP && bound[at + GROUP] == (byte) FULL; at += STEP) {
      System.arraycopy(bound, at, out, length, GROUP);
      length += GROUP;
    }
    int rest = Math.min(GROUP, bound.length - at);
    System.arraycopy(bound, at, out, length, rest);
    int used = rest;
    while (used > 0 && bound[at + used - 1] == 0) {
      used--; // the shortest string with this group has the smallest marker
    }
    if (bound.length - at >= STEP) {
      int wanted = (bound[at + GROUP] & 0xFF) - (FULL - GROUP);
      boolean more = bound.length - at > STEP;
      used = Math.max(used, more ? wanted + 1 : wanted);
    }
    return Arrays.copyOf(out, length + used);
  }

  public static CorruptionException bad(String what, int offset) {
    return new CorruptionException(
        ErrorCodes.CODEC_BAD_PADDING,
        "invalid memcomparable encoding: " + what + " at offset " + offset);
  }
}
