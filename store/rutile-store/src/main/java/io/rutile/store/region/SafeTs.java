package io.rutile.store.region;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The timestamp up to which a replica has everything: no write with a lower commit timestamp can
 * still arrive. The leader announces it together with the log index that a replica must have
 * applied first; whoever asks looks whether it has. Two announcements wait: the newest, and the
 * oldest, which a replica that always lags will still reach. Safe for use by any thread.
 */
public final class SafeTs {
  private record Announcement(long index, long ts) {}

  private final LongSupplier appliedIndex;
  private volatile @Nullable Announcement oldest;
  private @Nullable Announcement newest;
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
    if (Long.compareUnsigned(ts, newest == null ? safeTs : newest.ts()) > 0) {
      newest = new Announcement(index, ts);
      if (oldest == null) {
        oldest = newest;
      }
    }
  }

  /** What a merge took in may lag behind: nothing above {@code ts} is safe any more. */
  public synchronized void lower(long ts) {
    oldest = null;
    newest = null;
    if (Long.compareUnsigned(safeTs, ts) > 0) {
      safeTs = ts;
    }
  }

  public long get() {
    if (oldest != null) {
      settle();
    }
    return safeTs;
  }

  private synchronized void settle() {
    Announcement first = oldest;
    if (first == null || newest == null) {
      return;
    }
    long applied = appliedIndex.getAsLong();
    if (applied >= newest.index()) {
      safeTs = newest.ts();
      newest = null;
      oldest = null;
    } else if (applied >= first.index()) {
      safeTs = first.ts();
      oldest = newest;
    }
  }
}
