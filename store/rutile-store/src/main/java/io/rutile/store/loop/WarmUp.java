package io.rutile.store.loop;

import io.rutile.store.peer.api.StoreCommand.Backlog;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a recovering store may lead again: few of its followers have an apply backlog, and
 * it has applied their writes for long enough to JIT-compile its code and fill its caches. An idle
 * store has no load to warm up on, so it does not wait.
 *
 * <p>This is a matter of latency, so the followers' own indexes suffice. Whether the store has
 * caught up is a matter of availability, which {@code CatchUpCheck} proves afterwards by asking the
 * leaders.
 *
 * <p>Owned by: the health monitor.
 */
final class WarmUp {
  /**
   * The store counts as idle if it applies no entry for this long. Active leaders replicate to it
   * sooner than that.
   */
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * The maximum wait for lagging followers, so that regions that stay behind cannot keep the store
   * from leading.
   */
  private static final long MAX_LAG_WAIT_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The store may lead if at most one in this many followers is lagging. */
  private static final int FOLLOWERS_PER_LAGGING = 100;

  private boolean observed;
  private Backlog last = Backlog.NONE;
  private long firstNanos;
  private long activeNanos;
  private long lastNanos;

  void restart() {
    observed = false;
  }

  void observe(Backlog backlog, long nowNanos) {
    if (!observed) {
      firstNanos = nowNanos;
    }
    if (!observed || backlog.appliedSum() != last.appliedSum()) {
      activeNanos = nowNanos;
    }
    observed = true;
    last = backlog;
    lastNanos = nowNanos;
  }

  boolean isFinished(Duration length) {
    if (!observed) {
      return false;
    }
    long elapsed = lastNanos - firstNanos;
    boolean fewLagging =
        last.lagging() <= last.followers() / FOLLOWERS_PER_LAGGING || elapsed >= MAX_LAG_WAIT_NANOS;
    return fewLagging && (elapsed >= length.toNanos() || lastNanos - activeNanos >= IDLE_NANOS);
  }
}
