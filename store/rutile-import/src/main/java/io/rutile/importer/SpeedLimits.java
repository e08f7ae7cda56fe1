package io.rutile.importer;

import io.rutile.base.clock.Clock;
import io.rutile.base.rate.RateLimiter;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The download rate limit. Each task may set a limit with a TTL, and the lowest applies to the
 * whole store. Thread-safe.
 */
public final class SpeedLimits {
  /** {@code expiryNanos} applies only if {@code expires} is set. */
  private record Limit(long bytesPerSecond, boolean expires, long expiryNanos) {}

  private final Clock clock;
  private final Map<String, Limit> limits = new HashMap<>();
  private final RateLimiter limiter;

  SpeedLimits(Clock clock) {
    this.clock = clock;
    this.limiter = new RateLimiter(this::current, clock);
  }

  /**
   * @param task the limit's owner; empty for the shared limit
   * @param bytesPerSecond 0 removes the task's limit
   * @param ttlSeconds 0 for no expiry
   */
  public synchronized void set(String task, long bytesPerSecond, long ttlSeconds) {
    if (bytesPerSecond == 0) {
      limits.remove(task);
      return;
    }
    if (ttlSeconds == 0 && !task.isEmpty()) {
      throw ImportException.badFormat(
          "ttl_seconds must be greater than 0 when task_id is not empty");
    }
    long end = clock.monotonicNanos() + TimeUnit.SECONDS.toNanos(ttlSeconds);
    limits.put(task, new Limit(bytesPerSecond, ttlSeconds != 0, end));
  }

  /** Returns the current limit in bytes per second; {@code Long.MAX_VALUE} for none. */
  public synchronized long current() {
    long now = clock.monotonicNanos();
    limits.values().removeIf(limit -> limit.expires() && now - limit.expiryNanos() >= 0);
    return limits.values().stream().mapToLong(Limit::bytesPerSecond).min().orElse(Long.MAX_VALUE);
  }

  /** Blocks until the limit allows these bytes. */
  void throttle(long bytes) {
    limiter.acquire(bytes);
  }
}
