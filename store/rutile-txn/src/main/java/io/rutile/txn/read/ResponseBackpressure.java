package io.rutile.txn.read;

import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryQuota;
import java.util.concurrent.TimeUnit;

/**
 * Delays queries while unsent responses fill half of the memory quota. Many large responses at once
 * would fill the whole quota, and the store would then reject point gets too.
 *
 * <p>A query waits only while usage is falling. If clients are not reading their responses, queries
 * continue after a short wait, and do not wait again for a while. Thread-safe; may block.
 */
public final class ResponseBackpressure {
  /** How long to wait for usage to fall. A working transport sends some data within this time. */
  static final long STALL_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private static final long BYPASS_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final MemoryQuota memory;
  private final Clock clock;

  /** No query waits before this time. */
  private volatile long bypassUntilNanos;

  public ResponseBackpressure(MemoryQuota memory, Clock clock) {
    this.memory = memory;
    this.clock = clock;
    this.bypassUntilNanos = clock.monotonicNanos();
  }

  /** Whether {@link #await} has no reason to wait. */
  public boolean isAvailable() {
    return memory.usedBytes() <= memory.limitBytes() / 2;
  }

  /**
   * Waits until there is room for another large response, or usage stops falling.
   *
   * @param checkpoint called while waiting, since suspended reads may hold the memory
   */
  public void await(Runnable checkpoint) {
    long minUsed = Long.MAX_VALUE;
    long now = clock.monotonicNanos();
    long minUsedSince = now;
    for (long used = memory.usedBytes();
        used > memory.limitBytes() / 2 && now - bypassUntilNanos >= 0;
        used = memory.usedBytes()) {
      if (used < minUsed) {
        minUsed = used;
        minUsedSince = now;
      } else if (now - minUsedSince >= STALL_TIMEOUT_NANOS) {
        bypassUntilNanos = now + BYPASS_NANOS;
        return;
      }
      if (!clock.awaitMonotonic(now + POLL_NANOS)) {
        return;
      }
      checkpoint.run();
      now = clock.monotonicNanos();
    }
  }
}
