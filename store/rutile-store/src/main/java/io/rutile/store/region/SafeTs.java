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
  private record Announcement(long index, long ts, long epochVersion) {}

  private final LongSupplier appliedIndex;
  private volatile @Nullable Announcement oldest;
  private @Nullable Announcement newest;
  private volatile Announcement reached = new Announcement(0, 0, 0);

  /**
   * @param appliedIndex of the replica, as its readers see it
   */
  public SafeTs(LongSupplier appliedIndex) {
    this.appliedIndex = appliedIndex;
  }

  /** The leader says that {@code ts} is safe once {@code index} is applied. */
  public synchronized void announce(long index, long ts, long epochVersion) {
    settle();
    if (Long.compareUnsigned(ts, (newest == null ? reached : newest).ts()) > 0) {
      newest = new Announcement(index, ts, epochVersion);
      if (oldest == null) {
        oldest = newest;
      }
    }
  }

  /** What a merge took in may lag behind: nothing above {@code ts} is safe any more. */
  public synchronized void lower(long ts) {
    oldest = null;
    newest = null;
    if (Long.compareUnsigned(reached.ts(), ts) > 0) {
      reached = new Announcement(reached.index(), ts, reached.epochVersion());
    }
  }

  public long get() {
    return current().ts();
  }

  /** Like {@link #get}, but 0 unless it was announced for this version of the region's range. */
  public long announcedFor(long epochVersion) {
    Announcement current = current();
    return current.epochVersion() == epochVersion ? current.ts() : 0;
  }

  private Announcement current() {
    if (oldest != null) {
      settle();
    }
    return reached;
  }

  private synchronized void settle() {
    Announcement first = oldest;
    if (first == null || newest == null) {
      return;
    }
    long applied = appliedIndex.getAsLong();
    if (applied >= newest.index()) {
      reached = newest;
      newest = null;
      oldest = null;
    } else if (applied >= first.index()) {
      reached = first;
      oldest = newest;
    }
  }
}
