package io.rutile.txn.latch;

import io.rutile.base.codec.storage.BytesHash;
import java.util.Arrays;
import java.util.List;

/**
 * The latches that one command needs, and how many of them it has acquired. Created for each run of
 * a command. A latch is identified by a {@code long} derived from the key's hash: the high half is
 * a slot in {@link Latches}, and the low half is a tag that distinguishes the keys of that slot.
 *
 * <p>Threads: while the command waits for a latch, the thread that releases that latch acquires the
 * remaining latches on the command's behalf. This object passes between threads through the latch's
 * queue, so its fields need no synchronization of their own.
 */
public final class LatchRequest {
  private final long[] latches;
  private final Runnable onAcquired;
  private int acquiredCount;

  private LatchRequest(long[] latches, Runnable onAcquired) {
    this.latches = latches;
    this.onAcquired = onAcquired;
  }

  /**
   * @param mask the number of slots minus one
   */
  static LatchRequest of(List<byte[]> keys, int mask, Runnable onAcquired) {
    long[] latches = new long[keys.size()];
    for (int i = 0; i < latches.length; i++) {
      latches[i] = latchOf(keys.get(i), mask);
    }
    return new LatchRequest(latches.length < 2 ? latches : sortedDistinct(latches), onAcquired);
  }

  private static long latchOf(byte[] key, int mask) {
    long hash = BytesHash.of(key);
    return (hash & mask) << Integer.SIZE | hash >>> Integer.SIZE | 1;
  }

  static int slotOf(long latch) {
    return (int) (latch >>> Integer.SIZE);
  }

  /** Returns the tag, which distinguishes the keys of one slot and is always odd. */
  static int tagOf(long latch) {
    return (int) latch;
  }

  private static long[] sortedDistinct(long[] latches) {
    Arrays.sort(latches);
    int distinct = 1;
    for (int i = 1; i < latches.length; i++) {
      if (latches[i] != latches[distinct - 1]) {
        latches[distinct++] = latches[i];
      }
    }
    return distinct == latches.length ? latches : Arrays.copyOf(latches, distinct);
  }

  long[] latches() {
    return latches;
  }

  boolean isComplete() {
    return acquiredCount == latches.length;
  }

  long nextLatch() {
    return latches[acquiredCount];
  }

  void onLatchAcquired() {
    acquiredCount++;
  }

  void wake() {
    onAcquired.run();
  }
}
