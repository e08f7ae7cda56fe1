package io.rutile.engine.api;

import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;

/**
 * A batch of the entries that follow a cursor's position. They are exposed as parallel arrays, so
 * that a loop over them makes no call per entry, which would cost several times more.
 *
 * <p>Filled and owned by a cursor; valid until its next move other than {@link InPlaceCursor#skip}.
 */
public final class LookAheadBatch implements AutoCloseable {
  /** The maximum number of entries in a batch. */
  public static final int MAX_ENTRIES = Threshold.of(8, 512);

  private final OffHeapBuffer keyBytes = new OffHeapBuffer();
  private final long[] keys = new long[MAX_ENTRIES];
  private final int[] keyLengths = new int[MAX_ENTRIES];
  private final int[] sharedPrefixLengths = new int[MAX_ENTRIES];
  private final long[] values = new long[MAX_ENTRIES];
  private final int[] valueLengths = new int[MAX_ENTRIES];
  private int size;
  private int strippedBytes;

  /** Reserves space for copies of keys, discarding the previous ones. */
  public long reserveKeys(int bytes) {
    return keyBytes.reserve(bytes);
  }

  public int size() {
    return size;
  }

  /** Sets the number of entries in the batch, and resets {@link #strippedBytes}. */
  public void setSize(int entries) {
    size = entries;
    strippedBytes = 0;
  }

  /** Addresses of the keys. */
  public long[] keys() {
    return keys;
  }

  public int[] keyLengths() {
    return keyLengths;
  }

  /**
   * The length of each key's common prefix with the previous key. The first key is compared with
   * the cursor's current key.
   */
  public int[] sharedPrefixLengths() {
    return sharedPrefixLengths;
  }

  /** Addresses of the values. */
  public long[] values() {
    return values;
  }

  public int[] valueLengths() {
    return valueLengths;
  }

  /** Strips a common prefix of that length from all keys. */
  public void stripKeyPrefix(int bytes) {
    for (int i = 0; i < size; i++) {
      keys[i] += bytes;
      keyLengths[i] -= bytes;
      sharedPrefixLengths[i] -= bytes;
    }
    strippedBytes += bytes;
  }

  /** The total length stripped by {@link #stripKeyPrefix}. */
  public int strippedBytes() {
    return strippedBytes;
  }

  @Override
  public void close() {
    size = 0;
    keyBytes.close();
  }
}
