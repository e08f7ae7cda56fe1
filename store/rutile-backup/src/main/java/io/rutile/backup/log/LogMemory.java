package io.rutile.backup.log;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Accounts for the memory of changes from the time they are buffered until they are in external
 * storage. At the limit, a flush starts and scans wait. Applied writes cannot wait, so they may use
 * up to twice the limit while that flush is in flight. Thread-safe.
 */
final class LogMemory {
  private static final int QUOTA_FACTOR = 2;

  private final AtomicLong used = new AtomicLong();
  private final AtomicBoolean flushRequested = new AtomicBoolean();
  private final LongSupplier limitBytes;

  LogMemory(LongSupplier limitBytes) {
    this.limitBytes = limitBytes;
  }

  static long quotaBytes(long limitBytes) {
    return QUOTA_FACTOR * limitBytes;
  }

  /** Reserves memory if it fits the quota, or for a single change when no memory is in use. */
  boolean tryReserve(long bytes, boolean isSingleChange) {
    long quota = quotaBytes(limitBytes.getAsLong());
    for (long before = used.get(); ; before = used.get()) {
      if (before + bytes > quota && !(isSingleChange && before == 0)) {
        return false;
      }
      if (used.compareAndSet(before, before + bytes)) {
        return true;
      }
    }
  }

  void release(long bytes) {
    used.addAndGet(-bytes);
  }

  boolean isFull() {
    return used.get() >= limitBytes.getAsLong();
  }

  /**
   * Called by a scan that is waiting for memory. It may need more than is available even though the
   * limit has not been reached.
   */
  void requestFlush() {
    flushRequested.set(true);
  }

  /** Returns whether a flush should start now. If so, the caller must start one. */
  boolean needsFlush() {
    return (flushRequested.getAndSet(false) && used.get() > 0) || isFull();
  }

  long usedBytes() {
    return used.get();
  }
}
