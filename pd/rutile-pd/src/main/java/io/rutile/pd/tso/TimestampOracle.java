package io.rutile.pd.tso;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allocates strictly increasing timestamps: physical milliseconds in the upper 46 bits, and a
 * logical counter in the lower 18. The physical time always stays within a window, whose upper
 * bound is persisted in advance.
 *
 * <p>{@link #allocate} is thread-safe and lock-free: one compare-and-set reserves a whole batch.
 * {@link #start}, {@link #stop}, {@link #update}, {@link #reset} and {@link #advanceTo} change the
 * window, one at a time.
 *
 * <p>The wall clock is only a hint. Timestamps follow it forward, never back, and follow a jump
 * only once a window beyond it is durable. While they are more than a window ahead of the wall
 * clock, they advance by the monotonic clock, so that locks still expire. They then advance
 * slightly slower than that clock, so that the wall clock eventually catches up.
 *
 * <p>A new leader starts above the bound that the old leader saved, and hence above all its
 * timestamps. Each allocation is followed by a check of its term's leader lease, so that a delayed
 * timestamp cannot follow a greater one from a new leader.
 */
public final class TimestampOracle {
  public static final int LOGICAL_BITS = 18;

  /** The exclusive upper bound of the logical counter. */
  public static final long MAX_LOGICAL = 1L << LOGICAL_BITS;

  /** A new window is saved when the physical time is this close to the bound. */
  private static final long GUARD_MILLIS = 1;

  /** Returned by {@link #allocate} when the caller should retry after the next update. */
  public static final long RETRY = 0;

  /** A difference from the wall clock that is too large for a leader change to explain. */
  private static final long MAX_SKEW_MILLIS = 30_000;

  /** How fast timestamps advance while ahead of the wall clock, in percent of real time. */
  private static final long SLOW_PERCENT = 90;

  private static final Logger LOG = LoggerFactory.getLogger(TimestampOracle.class);

  private final Clock clock;
  private final TimestampWindow window;
  private final long saveIntervalMillis;
  private final ServingLease lease;
  private final TsoMetrics metrics;
  private final ReentrantLock windowLock = new ReentrantLock();

  /** The current timestamp, at or above every allocated one. It never decreases. */
  private final AtomicLong last = new AtomicLong();

  /** Null while not serving. Written under the window lock. */
  private volatile @Nullable Window serving;

  /** When the physical time was last advanced by a clock. Guarded by the window lock. */
  private long lastAdvanceNanos;

  // Written under the window lock.
  private volatile long downtimeMillis;
  private volatile long skewMillis;

  /** Every physical time allocated in {@code term} is below the bound. */
  private record Window(long term, long boundMillis) {}

  /**
   * @param saveIntervalMillis the length of a window
   * @param lease the lease, which is checked after each reservation
   */
  public TimestampOracle(
      Clock clock,
      TimestampWindow window,
      long saveIntervalMillis,
      ServingLease lease,
      TsoMetrics metrics) {
    this.clock = clock;
    this.window = window;
    this.saveIntervalMillis = saveIntervalMillis;
    this.lease = lease;
    this.metrics = metrics;
  }

  public static long compose(long physicalMillis, long logical) {
    return (physicalMillis << LOGICAL_BITS) + logical;
  }

  public static long physical(long timestamp) {
    return timestamp >>> LOGICAL_BITS;
  }

  public static long logical(long timestamp) {
    return timestamp & (MAX_LOGICAL - 1);
  }

  /**
   * Starts serving in {@code term}, above every earlier timestamp. Blocks to save the first window.
   */
  public void start(long term) {
    windowLock.lock();
    try {
      serving = null;
      long saved = window.load();
      long now = clock.wallMillis();
      downtimeMillis = saved == 0 ? 0 : Math.max(0, now - saved + saveIntervalMillis);
      lastAdvanceNanos = clock.monotonicNanos();
      long next = Math.max(now, saved + 1);
      next = Math.max(next, physical(last.get()) + 1);
      long bound = next + saveIntervalMillis;
      window.save(bound);
      last.set(compose(next, 0));
      serving = new Window(term, bound);
    } finally {
      windowLock.unlock();
    }
  }

  public void stop() {
    windowLock.lock();
    try {
      serving = null;
    } finally {
      windowLock.unlock();
    }
  }

  /**
   * Advances with the clock, and extends the window when it is nearly exhausted. Call every few
   * tens of milliseconds. Blocks while it saves, and propagates a failure to save.
   */
  public void update() {
    windowLock.lock();
    try {
      Window current = serving;
      if (current != null) {
        update(current);
      }
    } finally {
      windowLock.unlock();
    }
  }

  private void update(Window current) {
    long lastTs = last.get();
    long physical = physical(lastTs);
    long now = clock.wallMillis();
    long nanos = clock.monotonicNanos();
    long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(nanos - lastAdvanceNanos);
    long next = physical;
    if (now - physical > GUARD_MILLIS) {
      next = now;
    } else if (physical - now > saveIntervalMillis) {
      next = physical + elapsedMillis * SLOW_PERCENT / 100;
    }
    if (next > physical || physical - now <= saveIntervalMillis) {
      lastAdvanceNanos = nanos;
    }
    if (next == physical && logical(lastTs) > MAX_LOGICAL / 2) {
      next++;
    }
    reportSkew(next - physical - elapsedMillis, next - now);
    if (current.boundMillis - next <= GUARD_MILLIS) {
      extend(current.term, next + saveIntervalMillis);
    }
    if (next > physical) {
      advance(compose(next, 0));
    }
  }

  private void reportSkew(long jumpMillis, long aheadMillis) {
    if (jumpMillis > MAX_SKEW_MILLIS) {
      LOG.atWarn()
          .addKeyValue("jump_ms", jumpMillis)
          .log("the system clock jumped ahead, and timestamps follow it");
    }
    if (aheadMillis > GUARD_MILLIS) {
      metrics.recordClockBehind();
    }
    boolean skewed = aheadMillis > saveIntervalMillis + (skewMillis == 0 ? MAX_SKEW_MILLIS : 0);
    if (skewed && skewMillis == 0) {
      LOG.atWarn()
          .addKeyValue("ahead_ms", aheadMillis)
          .log("timestamps are ahead of the system clock, advancing them by the monotonic clock");
    } else if (!skewed && skewMillis != 0) {
      LOG.info("the system clock has caught up with the timestamps");
    }
    skewMillis = skewed ? aheadMillis : 0;
  }

  /**
   * An upper bound on the time between the last use of the stored window and {@link #start}; 0 if
   * there was no window.
   */
  public long downtimeMillis() {
    return downtimeMillis;
  }

  /** How far timestamps are ahead of the wall clock; 0 if that is too little to matter. */
  public long skewMillis() {
    return skewMillis;
  }

  private void extend(long term, long bound) {
    window.save(bound);
    metrics.recordSave();
    serving = new Window(term, bound);
  }

  private void advance(long target) {
    long current = last.get();
    while (current < target && !last.compareAndSet(current, target)) {
      current = last.get();
    }
  }

  /**
   * Moves the TSO forward at an administrator's request.
   *
   * @param maxGapMillis how far ahead of the clock it may go
   * @throws TsoException if the timestamp is not above the current one, or is too far ahead
   */
  public void reset(long timestamp, long maxGapMillis) {
    if (timestamp <= last.get()) {
      throw new TsoException(
          ErrorCategory.CALLER, "the specified ts " + timestamp + " is smaller than now");
    }
    if (physical(timestamp) - clock.wallMillis() > maxGapMillis) {
      throw new TsoException(
          ErrorCategory.CALLER, "the specified ts " + timestamp + " is larger than now");
    }
    advanceTo(timestamp);
  }

  /** Advances the TSO to at least {@code timestamp}. Blocks if it has to save. */
  public void advanceTo(long timestamp) {
    windowLock.lock();
    try {
      Window activeWindow = serving;
      if (activeWindow == null) {
        throw notLeader();
      }
      long bound = physical(timestamp) + saveIntervalMillis;
      if (bound > activeWindow.boundMillis) {
        extend(activeWindow.term, bound);
      }
      advance(timestamp);
    } finally {
      windowLock.unlock();
    }
  }

  /**
   * Allocates {@code count} consecutive timestamps and returns the last, or {@link #RETRY} if the
   * window is exhausted until the next update.
   *
   * @throws TsoException if this member is not serving, or the count is out of range
   */
  public long allocate(long count) {
    if (count <= 0) {
      throw new TsoException(ErrorCategory.CALLER, "tso count should be positive");
    }
    if (count >= MAX_LOGICAL) {
      throw new TsoException(
          ErrorCategory.CALLER, "tso count should be below " + MAX_LOGICAL + ", but is " + count);
    }
    while (true) {
      Window activeWindow = serving;
      if (activeWindow == null) {
        throw notLeader();
      }
      long current = last.get();
      long next = current + count;
      if (physical(next) != physical(current)) {
        next = compose(physical(current) + 1, count);
      }
      if (physical(next) >= activeWindow.boundMillis) {
        return RETRY;
      }
      if (last.compareAndSet(current, next)) {
        if (!lease.isValid(activeWindow.term)) {
          throw notLeader();
        }
        return next;
      }
    }
  }

  /** The current timestamp, at or above every allocated one. */
  public long current() {
    return last.get();
  }

  private static TsoException notLeader() {
    return new TsoException(
        ErrorCategory.RETRY_ELSEWHERE,
        "generate timestamp failed, requested pd is not leader of cluster, not leader anymore");
  }
}
