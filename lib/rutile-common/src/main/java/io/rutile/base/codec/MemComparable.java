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
  public static final int GROUP_SIZE = 8;
  public static final int ENCODED_GROUP_SIZE = GROUP_SIZE + 1;
  public static final int FULL_GROUP_MARKER = 0xFF;

  private MemComparable() {}

  /** Length of the encoded form of {@code length} bytes. */
  public static int encodedLength(int length) {
    return Math.multiplyExact(length / GROUP_SIZE + 1, ENCODED_GROUP_SIZE);
  }

  public static byte[] encode(byte[] bytes) {
    byte[] out = new byte[encodedLength(bytes.length)];
    encode(bytes, 0, bytes.length, out, 0);
    return out;
  }

  /** Encodes {@code length} bytes into {@code out}, and returns the index after the encoding. */
  public static int encode(byte[] bytes, int from, int length, byte[] out, int outOffset) {
    int source = from;
    int end = from + length;
    int target = outOffset;
    while (end - source >= GROUP_SIZE) {
      Numbers.putLong(out, target, Numbers.getLong(bytes, source));
      out[target + GROUP_SIZE] = (byte) FULL_GROUP_MARKER;
      source += GROUP_SIZE;
      target += ENCODED_GROUP_SIZE;
    }
    int remaining = end - source;
    Numbers.putLong(out, target, 0);
    System.arraycopy(bytes, source, out, target, remaining);
    out[target + GROUP_SIZE] = (byte) (FULL_GROUP_MARKER - (GROUP_SIZE - remaining));
    return target + ENCODED_GROUP_SIZE;
  }

  /** Decodes an array that holds exactly one encoded string. */
  public static byte[] decode(byte[] encoded) {
    return decode(encoded, 0, encoded.length);
  }

  /** Decodes {@code encoded[from, to)}, which must be exactly one encoded string. */
  public static byte[] decode(byte[] encoded, int from, int to) {
    if (encodedEnd(encoded, from, to) != to) {
      throw invalidEncoding("trailing bytes after the last group", from);
    }
    int groups = (to - from) / ENCODED_GROUP_SIZE;
    int padding = FULL_GROUP_MARKER - (encoded[to - 1] & 0xFF);
    byte[] out = new byte[groups * GROUP_SIZE - padding];
    int target = 0;
    for (int position = from; position < to; position += ENCODED_GROUP_SIZE) {
      int count = Math.min(GROUP_SIZE, out.length - target);
      System.arraycopy(encoded, position, out, target, count);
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
    int position = from;
    while (to - position >= ENCODED_GROUP_SIZE) {
      int padding = FULL_GROUP_MARKER - (encoded[position + GROUP_SIZE] & 0xFF);
      if (padding == 0) {
        position += ENCODED_GROUP_SIZE;
        continue;
      }
      if (padding > GROUP_SIZE) {
        throw invalidEncoding("bad marker byte", position + GROUP_SIZE);
      }
      long group = Numbers.getLong(encoded, position);
      long padMask = padding == GROUP_SIZE ? -1L : (1L << (padding * 8)) - 1;
      if ((group & padMask) != 0) {
        throw invalidEncoding("non-zero padding", position);
      }
      return position + ENCODED_GROUP_SIZE;
    }
    throw invalidEncoding("truncated group", position);
  }

  /**
   * The smallest string whose encoding is at least {@code bound}, which may be arbitrary bytes. The
   * strings with encodings in [a, b) are thus those in [{@code ceiling(a)}, {@code ceiling(b)}).
   */
  public static byte[] ceiling(byte[] bound) {
    byte[] out = new byte[bound.length];
    int length = 0;
    int position = 0;
    for (;
        bound.length - position >= ENCODED_GROUP_SIZE
            && bound[position + GROUP_SIZE] == (byte) FULL_GROUP_MARKER;
        position += ENCODED_GROUP_SIZE) {
      System.arraycopy(bound, position, out, length, GROUP_SIZE);
      length += GROUP_SIZE;
    }
    int remaining = Math.min(GROUP_SIZE, bound.length - position);
    System.arraycopy(bound, position, out, length, remaining);
    int used = remaining;
    while (used > 0 && bound[position + used - 1] == 0) {
      used--; // the shortest string with this group has the smallest marker
    }
    if (bound.length - position >= ENCODED_GROUP_SIZE) {
      int markerLength = (bound[position + GROUP_SIZE] & 0xFF) - (FULL_GROUP_MARKER - GROUP_SIZE);
      boolean hasTrailingBytes = bound.length - position > ENCODED_GROUP_SIZE;
      used = Math.max(used, hasTrailingBytes ? markerLength + 1 : markerLength);
    }
    return Arrays.copyOf(out, length + used);
  }

  public static CorruptionException invalidEncoding(String reason, int offset) {
    return new CorruptionException(
        ErrorCodes.CODEC_BAD_PADDING,
        "invalid memcomparable encoding: " + reason + " at offset " + offset);
  }
}
