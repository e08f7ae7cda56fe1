package io.rutile.backup.limit;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryQuota;
import java.util.concurrent.TimeUnit;

/**
 * A background task's reservation in the store's memory quota. Unlike a foreground request, it
 * waits for a while before it gives up. Owned by one thread at a time.
 */
public final class MemoryReservation implements AutoCloseable {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final MemoryQuota quota;
  private final Clock clock;
  private long reservedBytes;

  /** Thrown when the memory does not become available in time. */
  public static final class ExhaustedException extends RutileException {
    private static final long serialVersionUID = 1;

    private ExhaustedException(MemoryQuota quota) {
      super("KV:Backup:ResourceNotEnough", ErrorCategory.RETRY_LATER, quota.quotaExceededMessage());
    }
  }

  public MemoryReservation(MemoryQuota quota, Clock clock) {
    this.quota = quota;
    this.clock = clock;
  }

  /**
   * Releases the current reservation and then waits for {@code bytes}. Holding nothing while
   * waiting rules out deadlock. The size is capped at half the quota, so that no value is too large
   * to back up.
   */
  public void replace(long bytes) {
    close();
    long cappedBytes = Math.min(bytes, quota.limitBytes() / 2);
    long deadline = clock.monotonicNanos() + TIMEOUT_NANOS;
    while (cappedBytes > 0 && !quota.tryAcquire(cappedBytes)) {
      long now = clock.monotonicNanos();
      if (now - deadline > 0 || !clock.awaitMonotonic(now + POLL_NANOS)) {
        throw new ExhaustedException(quota);
      }
    }
    reservedBytes = cappedBytes;
  }

  /** Releases what is held. The reservation can be used again. */
  @Override
  public void close() {
    quota.release(reservedBytes);
    reservedBytes = 0;
  }
}
