package io.rutile.coprocessor.request;

import io.rutile.base.clock.Clock;
import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.region.RegionErrors;
import java.util.concurrent.TimeUnit;

/**
 * Runs between a query's batches. It enforces the deadline, and once the query has run for a while,
 * yields the CPU regularly. Many long queries then barely delay short reads, which need a few
 * microseconds of CPU several times each.
 *
 * <p>A query on an event loop never yields, because that would delay the loop's other requests.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class QueryPace implements Checkpoint {
  private static final long LONG_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Well below Linux's scheduler time slice. */
  private static final long SLICE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  private final Clock clock;
  private final long deadlineNanos;
  private final Runnable yielder;

  private long nextYieldNanos;

  /**
   * @param deadlineNanos the deadline on the monotonic clock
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
      nextYieldNanos = clock.monotonicNanos() + SLICE_NANOS;
    }
  }
}
