package io.rutile.store.snapshot;

import io.rutile.base.clock.Clock;
import io.rutile.base.rate.RateLimiter;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Throttles snapshot generation, which is most of the CPU cost of moving a peer. The configured
 * rate limit always applies. While foreground requests need the CPU, a lower rate, the
 * <em>budget</em>, applies too.
 *
 * <p>All snapshots share the builder threads' queues, so an urgent snapshot lifts the budget for
 * all of them. While a budget applies, a region needs one of a few <em>slots</em> to enter those
 * queues: PD starts moves at the configured rate, and a long queue would fill with moves that PD
 * has since canceled.
 *
 * <p>Slots, and the lifting of the budget, expire unless a waiting leader renews them, so a peer
 * that goes away need not clean up. Thread-safe.
 */
public final class SnapshotThrottle {
  private static final int SLOTS = 4;

  /** The number of slots as long as no build is slow. */
  private static final int BURST_SLOTS = 16;

  private static final long SLOT_TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * A build that holds its slot for this long counts as slow. Faster builds form no backlog, and
   * with few slots they would leave the builders idle until the next Raft heartbeat.
   */
  private static final long SLOW_BUILD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long an urgent snapshot lifts the budget. It spans a few store heartbeats, whose responses
   * renew it.
   */
  private static final long URGENT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Without a budget, shorter waits than this are skipped and accumulate. */
  private static final long MIN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private record Slot(long acquiredNanos, long renewedNanos) {}

  private final Clock clock;
  private final RateLimiter limiter;

  /** The slots by region ID. This and the following fields are guarded by {@code this}. */
  private final Map<Long, Slot> slots = new HashMap<>();

  private long urgentUntilNanos;
  private long budget;
  private long rate;
  private long builtBytes;
  private long sentBytes;

  SnapshotThrottle(Clock clock) {
    this.clock = clock;
    this.limiter = new RateLimiter(() -> rate, clock);
    this.urgentUntilNanos = clock.monotonicNanos();
  }

  /** Sets the budget; 0 for none. */
  public synchronized void setBudget(long bytesPerSecond) {
    budget = bytesPerSecond;
  }

  /** The budget in force, in bytes per second; 0 for none. */
  public synchronized long budget() {
    return clock.monotonicNanos() - urgentUntilNanos < 0 ? 0 : budget;
  }

  /** Lifts the budget for a while. */
  public synchronized void onUrgentSnapshot() {
    urgentUntilNanos = clock.monotonicNanos() + URGENT_NANOS;
  }

  /** Acquires a slot in the builders' queues. Returns false if the caller must retry later. */
  public synchronized boolean tryAcquireSlot(long regionId) {
    long now = clock.monotonicNanos();
    slots.values().removeIf(slot -> now - slot.renewedNanos() >= SLOT_TTL_NANOS);
    boolean slow =
        slots.values().stream().anyMatch(slot -> now - slot.acquiredNanos() >= SLOW_BUILD_NANOS);
    if (slots.size() >= (slow ? SLOTS : BURST_SLOTS)
        && !slots.containsKey(regionId)
        && budget() != 0) {
      return false;
    }
    renewSlot(regionId);
    return true;
  }

  /** Counts a build that is queued or running, even beyond the number of slots. */
  public synchronized void renewSlot(long regionId) {
    long now = clock.monotonicNanos();
    slots.compute(
        regionId,
        (_, existing) -> new Slot(existing == null ? now : existing.acquiredNanos(), now));
  }

  public synchronized void releaseSlot(long regionId) {
    slots.remove(regionId);
  }

  /**
   * Counts bytes that a builder has read, and blocks it while builds are ahead of their rate.
   *
   * @param limit the configured bytes per second; 0 for none
   */
  public void throttle(long bytes, long limit) {
    long nanos = reserve(bytes, limit);
    if (nanos > 0) {
      clock.awaitMonotonic(clock.monotonicNanos() + nanos);
    }
  }

  /**
   * Reserves the bytes without waiting for them first, so that the time spent building counts
   * toward the wait. Returns the wait in nanoseconds.
   */
  synchronized long reserve(long bytes, long limit) {
    long effectiveBudget = budget();
    rate = RateLimiter.stricter(limit, effectiveBudget);
    builtBytes += bytes;
    long nanos = limiter.reserveOnCredit(bytes);
    return effectiveBudget == 0 && nanos < MIN_WAIT_NANOS ? 0 : nanos;
  }

  public synchronized void onSent(long bytes) {
    sentBytes += bytes;
  }

  /** The larger of the bytes built and the bytes sent since the last call. */
  public synchronized long drainMovedBytes() {
    long drained = Math.max(builtBytes, sentBytes);
    builtBytes = 0;
    sentBytes = 0;
    return drained;
  }
}
