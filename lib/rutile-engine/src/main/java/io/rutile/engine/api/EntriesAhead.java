package io.rutile.engine.api;

import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;

/**
 * Entries that follow the one on which a cursor stands, found many at once. They lie in arrays, so
 * that a loop over them makes no call an entry: reading them one by one costs several times more.
 *
 * <p>Filled and owned by a cursor; good until its next move other than {@link InPlaceCursor#skip}.
 */
public final class EntriesAhead implements AutoCloseable {
  /** The most that there are at once. */
  public static final int MAX = Threshold.of(8, 512);

  private final OffHeapBuffer keyBytes = new OffHeapBuffer();
  private final long[] keys = new long[MAX];
  private final int[] keyLengths = new int[MAX];
  private final int[] shared = new int[MAX];
  private final long[] values = new long[MAX];
  private final int[] valueLengths = new int[MAX];
  private int size;
  private int cut;

  /** Room for copies of keys; what was in it is lost. */
  public long reserveKeys(int bytes) {
    return keyBytes.reserve(bytes);
  }

  public int size() {
    return size;
  }

  /** Shows so many entries, whose keys are whole. */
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
   * How many leading bytes each key has in common with the entry's before it; the first with the
   * cursor's.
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

  /** Takes the first bytes off all keys, which have them in common. */
  public void cutKeys(int bytes) {
    for (int i = 0; i < size; i++) {
      keys[i] += bytes;
      keyLengths[i] -= bytes;
      shared[i] -= bytes;
    }
    cut += bytes;
  }

  /** Bytes that are off the keys. */
  public int cutBytes() {
    return cut;
  }

  @Override
  public void close() {
    size = 0;
    keyBytes.close();
  }
}
