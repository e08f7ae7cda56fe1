package io.rutile.store.region;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A replica's safe ts: no write with a lower commit_ts can still arrive. The leader announces each
 * value with the log index that a replica must have applied first, and reads check lazily whether
 * that index is applied. Two announcements are kept pending: the newest and the oldest. Keeping the
 * oldest lets the safe ts advance even on a replica that always lags. Thread-safe.
 */
public final class SafeTs {
  private record Announcement(long index, long ts, long epochVersion) {}

  private final LongSupplier appliedIndex;
  private volatile @Nullable Announcement oldest;
  private @Nullable Announcement newest;
  private volatile Announcement effective = new Announcement(0, 0, 0);

  /** Creates a safe ts of 0. {@code appliedIndex} supplies the published applied index. */
  public SafeTs(LongSupplier appliedIndex) {
    this.appliedIndex = appliedIndex;
  }

  /** Records that {@code ts} is safe once {@code index} is applied. */
  public synchronized void announce(long index, long ts, long epochVersion) {
    advance();
    if (Long.compareUnsigned(ts, (newest == null ? effective : newest).ts()) > 0) {
      newest = new Announcement(index, ts, epochVersion);
      if (oldest == null) {
        oldest = newest;
      }
    }
  }

  /** Lowers the safe ts to {@code ts} after a merge, since the source region may lag behind. */
  public synchronized void lower(long ts) {
    oldest = null;
    newest = null;
    if (Long.compareUnsigned(effective.ts(), ts) > 0) {
      effective = new Announcement(effective.index(), ts, effective.epochVersion());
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
      advance();
    }
    return effective;
  }

  private synchronized void advance() {
    Announcement first = oldest;
    if (first == null || newest == null) {
      return;
    }
    long applied = appliedIndex.getAsLong();
    if (applied >= newest.index()) {
      effective = newest;
      newest = null;
      oldest = null;
    } else if (applied >= first.index()) {
      effective = first;
      oldest = newest;
    }
  }
}
