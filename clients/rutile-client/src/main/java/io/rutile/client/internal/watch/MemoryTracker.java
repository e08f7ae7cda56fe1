package io.rutile.client.internal.watch;

import java.util.concurrent.atomic.AtomicLong;

/** Tracks the bytes that one watch holds, and adds them to its client's total. Thread-safe. */
final class MemoryTracker {
  /** The approximate size of the objects around a key and its value. */
  static final long OVERHEAD_BYTES = 160;

  private final AtomicLong used = new AtomicLong();
  private final AtomicLong total;

  MemoryTracker(AtomicLong total) {
    this.total = total;
  }

  void add(long bytes) {
    used.addAndGet(bytes);
    total.addAndGet(bytes);
  }

  long bytes() {
    return used.get();
  }
}
