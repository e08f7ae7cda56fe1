package io.rutile.base.codec.storage;

import static io.rutile.base.codec.MemComparable.ENCODED_GROUP_SIZE;
import static io.rutile.base.codec.MemComparable.FULL_GROUP_MARKER;
import static io.rutile.base.codec.MemComparable.GROUP_SIZE;
import static io.rutile.base.codec.MemComparable.invalidEncoding;

import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.Numbers;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.memory.OffHeap;
import java.util.Arrays;

/**
 * Encodes and decodes storage keys. A user key {@code K} is stored in memory-comparable encoding,
 * {@code MCE(K)}, in the lock CF. The other CFs append an inverted 8-byte timestamp, so that a
 * key's newest version sorts first. On disk every data key has the prefix {@code 'z'}.
 *
 * <p>Stateless. Bad input fails with {@link CorruptionException}.
 */
public final class KeyCodec {
  /** The prefix of every data key on disk. Store-local keys begin with 0x01. */
  public static final byte DATA_PREFIX = 'z';

  /** The byte after {@link #DATA_PREFIX}: the end of all data keys. */
  public static final byte DATA_END = 'z' + 1;

  public static final int TIMESTAMP_LENGTH = Long.BYTES;

  private KeyCodec() {}

  /** Returns {@code MCE(userKey)}. */
  public static byte[] encode(byte[] userKey) {
    return MemComparable.encode(userKey);
  }

  /** Returns {@code MCE(userKey)} followed by the inverted timestamp. */
  public static byte[] encode(byte[] userKey, long timestamp) {
    int length = MemComparable.encodedLength(userKey.length);
    byte[] out = new byte[length + TIMESTAMP_LENGTH];
    MemComparable.encode(userKey, 0, userKey.length, out, 0);
    Numbers.putLong(out, length, ~timestamp);
    return out;
  }

  /** Encodes a bound of a range. An empty one means unbounded, and stays empty. */
  public static byte[] encodeBound(byte[] userKey) {
    return userKey.length == 0 ? userKey : encode(userKey);
  }

  /** Decodes {@code MCE(K)} into the user key. */
  public static byte[] decode(byte[] encodedKey) {
    return MemComparable.decode(encodedKey);
  }

  /**
   * The first user key at or after a region boundary. A region may be split anywhere, so the
   * boundary need not be a valid encoded key. An empty boundary stays empty.
   */
  public static byte[] decodeBound(byte[] bound) {
    return MemComparable.ceiling(bound);
  }

  /** Decodes an off-heap {@code MCE(K)}. */
  public static byte[] decode(long address, int length) {
    byte[] userKey = new byte[decodedLength(address, length)];
    decode(address, length, userKey, 0);
    return userKey;
  }

  /** The length of {@code K}, given an off-heap {@code MCE(K)}. */
  public static int decodedLength(long address, int length) {
    if (length < ENCODED_GROUP_SIZE || length % ENCODED_GROUP_SIZE != 0) {
      throw invalidEncoding("length is not a multiple of the group size", length);
    }
    int padding = FULL_GROUP_MARKER - (OffHeap.getByte(address + length - 1) & 0xFF);
    if (padding == 0 || padding > GROUP_SIZE) {
      throw invalidEncoding("bad marker byte", length - 1);
    }
    return length / ENCODED_GROUP_SIZE * GROUP_SIZE - padding;
  }

  /** The byte at an offset of {@code K}, read in place from an off-heap {@code MCE(K)}. */
  public static byte byteAt(long address, int offset) {
    return OffHeap.getByte(address + offset + offset / GROUP_SIZE);
  }

  /** Like {@link #byteAt}, for a big-endian long. The caller checks that {@code K} contains it. */
  public static long longAt(long address, int offset) {
    long group = address + (long) (offset / GROUP_SIZE) * ENCODED_GROUP_SIZE;
    int skippedBits = offset % GROUP_SIZE * Byte.SIZE;
    long high = OffHeap.getBigEndianLong(group);
    return skippedBits == 0
        ? high
        : high << skippedBits
            | OffHeap.getBigEndianLong(group + ENCODED_GROUP_SIZE) >>> (Long.SIZE - skippedBits);
  }

  /**
   * Decodes an off-heap {@code MCE(K)} into {@code out}, which needs room for {@link
   * #decodedLength} bytes at {@code outOffset}. Returns the index after the key.
   */
  public static int decode(long address, int length, byte[] out, int outOffset) {
    int end = outOffset + decodedLength(address, length);
    int target = outOffset;
    long group = address;
    for (; end - target >= GROUP_SIZE; group += ENCODED_GROUP_SIZE, target += GROUP_SIZE) {
      Numbers.putLong(out, target, OffHeap.getBigEndianLong(group));
      if (OffHeap.getByte(group + GROUP_SIZE) != (byte) FULL_GROUP_MARKER) {
        throw invalidEncoding("bad marker byte", (int) (group - address) + GROUP_SIZE);
      }
    }
    long last = OffHeap.getBigEndianLong(group);
    for (; target < end; target++, last <<= Byte.SIZE) {
      out[target] = (byte) (last >>> (Long.SIZE - Byte.SIZE));
    }
    if (last != 0) {
      throw invalidEncoding("non-zero padding", (int) (group - address));
    }
    return end;
  }

  public static byte[] appendTimestamp(byte[] encodedKey, long timestamp) {
    byte[] out = Arrays.copyOf(encodedKey, encodedKey.length + TIMESTAMP_LENGTH);
    Numbers.putLong(out, encodedKey.length, ~timestamp);
    return out;
  }

  /** The timestamp at the end of a versioned key. */
  public static long timestamp(byte[] versionedKey) {
    checkVersioned(versionedKey.length);
    return ~Numbers.getLong(versionedKey, versionedKey.length - TIMESTAMP_LENGTH);
  }

  public static byte[] truncateTimestamp(byte[] versionedKey) {
    checkVersioned(versionedKey.length);
    return Arrays.copyOf(versionedKey, versionedKey.length - TIMESTAMP_LENGTH);
  }

  /** Whether {@code versionedKey} is {@code encodedKey} with some timestamp. */
  public static boolean isVersionOf(byte[] versionedKey, byte[] encodedKey) {
    return versionedKey.length == encodedKey.length + TIMESTAMP_LENGTH
        && Arrays.equals(versionedKey, 0, encodedKey.length, encodedKey, 0, encodedKey.length);
  }

  /** Returns the key as stored on disk, with the prefix {@code 'z'}. */
  public static byte[] dataKey(byte[] key) {
    byte[] out = new byte[key.length + 1];
    out[0] = DATA_PREFIX;
    System.arraycopy(key, 0, out, 1, key.length);
    return out;
  }

  /** Like {@link #dataKey} for an upper bound: the empty key maps to the end of all data. */
  public static byte[] dataEndKey(byte[] key) {
    return key.length == 0 ? new byte[] {DATA_END} : dataKey(key);
  }

  /** The key without its prefix on disk. */
  public static byte[] originKey(byte[] dataKey) {
    if (dataKey.length == 0 || dataKey[0] != DATA_PREFIX) {
      throw new CorruptionException(
          ErrorCodes.CODEC_KEY_LENGTH, "a data key does not begin with 'z'");
    }
    return Arrays.copyOfRange(dataKey, 1, dataKey.length);
  }

  private static void checkVersioned(int length) {
    if (length < TIMESTAMP_LENGTH) {
      throw new CorruptionException(
          ErrorCodes.CODEC_KEY_LENGTH,
          "a key of " + length + " bytes is too short to carry a timestamp");
    }
  }
}
