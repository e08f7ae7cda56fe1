package io.rutile.store.region;

import java.util.function.LongSupplier;

/**
 * The timestamp up to which a replica has everything: no write with a lower commit timestamp can
 * still arrive. The leader announces it together with the log index that a replica must have
 * applied first; whoever asks looks whether it has. Safe for use by any thread.
 */
public final class SafeTs {
  private final LongSupplier appliedIndex;
  private long announcedIndex;
  private long announcedTs;
  private volatile boolean waiting;
  private volatile long safeTs;

  /**
   * @param appliedIndex of the replica, as its readers see it
   */
  public SafeTs(LongSupplier appliedIndex) {
    this.appliedIndex = appliedIndex;
  }

  /** The leader says that {@code ts} is safe once {@code index} is applied. */
  public synchronized void announce(long index, long ts) {
    settle();
    if (Long.compareUnsigned(ts, safeTs) > 0
        && (!waiting || Long.compareUnsigned(ts, announcedTs) > 0)) {
      announcedIndex = index;
      announcedTs = ts;
      waiting = true;
    }
  }

  /** What a merge took in may lag behind: nothing above {@code ts} is safe any more. */
  public synchronized void lower(long ts) {
    waiting = false;
    if (Long.compareUnsigned(safeTs, ts) > 0) {
      safeTs = ts;
    }
  }

  public long get() {
    if (waiting) {
      settle();
    }
    return safeTs;
  }

  private synchronized void settle() {
    if (waiting && appliedIndex.getAsLong() >= announcedIndex) {
      waiting = false;
      safeTs = announcedTs;
    }
  }
}
