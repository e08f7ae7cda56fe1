package io.rutile.engine.api;

import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;

/**
 * A batch of the entries that follow a cursor's position. They are exposed as parallel arrays, so
 * that a loop over them makes no call per entry, which would cost several times more.
 *
 * <p>Filled and owned by a cursor; valid until its next move other than {@link InPlaceCursor#skip}.
 */
public final class EntriesAhead implements AutoCloseable {
  /** The maximum number of entries in a batch. */
  public static final int MAX = Threshold.of(8, 512);

  private final OffHeapBuffer keyBytes = new OffHeapBuffer();
  private final long[] keys = new long[MAX];
  private final int[] keyLengths = new int[MAX];
  private final int[] shared = new int[MAX];
  private final long[] values = new long[MAX];
  private final int[] valueLengths = new int[MAX];
  private int size;
  private int cut;

  /** Reserves space for copies of keys, discarding the previous ones. */
  public long reserveKeys(int bytes) {
    return keyBytes.reserve(bytes);
  }

  public int size() {
    return size;
  }

  /** Sets the number of entries in the batch, and resets {@link #cutBytes}. */
  public void show(int entries) {
    size = entries;
    cut = 0;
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
  public int[] shared() {
    return shared;
  }

  /** Addresses of the values. */
  public long[] values() {
    return values;
  }

  public int[] valueLengths() {
    return valueLengths;
  }

  /** Strips a common prefix of that length from all keys. */
  public void cutKeys(int bytes) {
    for (int i = 0; i < size; i++) {
      keys[i] += bytes;
      keyLengths[i] -= bytes;
      shared[i] -= bytes;
    }
    cut += bytes;
  }

  /** The total length stripped by {@link #cutKeys}. */
  public int cutBytes() {
    return cut;
  }

  @Override
  public void close() {
    size = 0;
    keyBytes.close();
  }
}
