package io.rutile.base.rate;

import io.rutile.base.clock.Clock;
import java.util.function.LongSupplier;

/**
 * Limits the combined throughput of its callers to a number of bytes per second. Each reservation
 * queues behind the earlier ones, and idle time does not accumulate into a burst. Changing the rate
 * clears the backlog, so that raising a very low limit takes effect at once. Thread-safe.
 */
public final class RateLimiter {
  private static final double NANOS_PER_SECOND = 1e9;

  private final LongSupplier bytesPerSecond;
  private final Clock clock;
  private long lastRate;

  /** The time at which all reservations so far end, at the current rate. */
  private long nextFreeNanos;

  /**
   * @param bytesPerSecond the current limit, read at each reservation; 0 for none
   */
  public RateLimiter(LongSupplier bytesPerSecond, Clock clock) {
    this.bytesPerSecond = bytesPerSecond;
    this.clock = clock;
  }

  /** The lower of two rates, either of which may be 0 for no limit. */
  public static long stricter(long first, long second) {
    return first == 0 || (second != 0 && second < first) ? second : first;
  }

  /** Blocks until the rate permits these bytes, or the thread is interrupted. */
  public void acquire(long bytes) {
    long nanos = reserve(bytes);
    if (nanos > 0) {
      clock.awaitMonotonic(clock.monotonicNanos() + nanos);
    }
  }

  /**
   * Reserves the bytes, and returns the nanoseconds until this and all earlier reservations end.
   */
  public synchronized long reserve(long bytes) {
    return reserveOnCredit(bytes) + costNanos(bytes);
  }

  /**
   * Reserves the bytes, and returns the nanoseconds to wait for the earlier reservations only. The
   * cost of these bytes delays the next caller instead, so a large write is not delayed by its own
   * size.
   */
  public long reserveOnCredit(long bytes) {
    return reserveOnCredit(bytes, Long.MAX_VALUE);
  }

  /** Like {@link #reserveOnCredit(long)}, but discards any backlog beyond {@code maxDelayNanos}. */
  public synchronized long reserveOnCredit(long bytes, long maxDelayNanos) {
    long rate = bytesPerSecond.getAsLong();
    long now = clock.monotonicNanos();
    long delay =
        rate == lastRate && rate > 0 ? Math.clamp(nextFreeNanos - now, 0, maxDelayNanos) : 0;
    lastRate = rate;
    nextFreeNanos = now + delay + costNanos(bytes);
    return delay;
  }

  private long costNanos(long bytes) {
    return lastRate > 0 ? (long) (bytes * NANOS_PER_SECOND / lastRate) : 0;
  }
}
