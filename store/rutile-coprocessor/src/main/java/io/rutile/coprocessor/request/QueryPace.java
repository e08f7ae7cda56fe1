package io.rutile.coprocessor.request;

import io.rutile.base.clock.Clock;
import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.region.RegionErrors;
import java.util.concurrent.TimeUnit;

/**
 * What a query does between its batches: it ends when its time is over, and when it has run for
 * long, lets threads go first that wait for a processor. So many long queries at once cost short
 * reads little, which need a processor for some microseconds several times each.
 *
 * <p>A query on an event loop never yields: it would take the loop's other requests with it.
 *
 * <p>Owned by the thread that runs the request.
 */
final class QueryPace implements Checkpoint {
  private static final long LONG_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Well below the time for which Linux leaves a processor to a thread. */
  private static final long TURN_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  private final Clock clock;
  private final long deadlineNanos;
  private final Runnable yielder;

  private long nextYieldNanos;

  /**
   * @param deadlineNanos by the monotonic clock
   */
  QueryPace(Clock clock, long deadlineNanos) {
    this(clock, deadlineNanos, Thread::yield);
  }

  QueryPace(Clock clock, long deadlineNanos, Runnable yielder) {
    this.yielder = yielder;
    this.clock = clock;
    this.deadlineNanos = deadlineNanos;

    this.nextYieldNanos = clock.monotonicNanos() + LONG_NANOS;
  }

  @Override
  public void pass() {
    long now = clock.monotonicNanos();
    if (now - deadlineNanos >= 0) {
      throw RegionErrors.deadlineExceeded();
    }

    if (now - nextYieldNanos >= 0 && !CacheOnlyReads.isActive()) {
      yielder.run();
      // The slice starts when the query has the CPU again, however long that took.
      nextYieldNanos = clock.monotonicNanos() + TURN_NANOS;
    }
  }
}
