package io.rutile.importer;

import io.rutile.base.clock.Clock;
import io.rutile.base.rate.RateLimiter;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * How fast files are fetched. Each task may set a limit, for a time; the smallest one counts for
 * the whole store. Safe for use by any thread.
 */
public final class SpeedLimits {
  /**
   * @param endNanos when the limit ends, if {@code ends}
   */
  private record Limit(long bytesPerSecond, boolean ends, long endNanos) {}

  private final Clock clock;
  private final Map<String, Limit> limits = new HashMap<>();
  private final RateLimiter pace;

  SpeedLimits(Clock clock) {
    this.clock = clock;
    this.pace = new RateLimiter(this::current, clock);
  }

  /**
   * @param task who wants the limit; empty for one that everybody shares
   * @param bytesPerSecond 0 to end the task's limit
   * @param ttlSeconds how long it counts, 0 for always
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

  /** Bytes a second that may be fetched now; Long.MAX_VALUE for no limit. */
  public synchronized long current() {
    long now = clock.monotonicNanos();
    limits.values().removeIf(limit -> limit.ends() && now - limit.endNanos() >= 0);
    return limits.values().stream().mapToLong(Limit::bytesPerSecond).min().orElse(Long.MAX_VALUE);
  }

  /** Waits for as long as these bytes may take. */
  void pace(long bytes) {
    pace.acquire(bytes);
  }
}
