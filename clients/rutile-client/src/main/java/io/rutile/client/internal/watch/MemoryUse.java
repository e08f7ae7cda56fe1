package io.rutile.client.internal.watch;

import java.util.concurrent.atomic.AtomicLong;

/** The bytes that one watch holds, which also count towards its client's total. Any thread. */
final class MemoryUse {
  /** The approximate size of the objects around a key and its value. */
  static final long OVERHEAD_BYTES = 160;

  private final AtomicLong own = new AtomicLong();
  private final AtomicLong total;

  MemoryUse(AtomicLong total) {
    this.total = total;
  }

  void add(long bytes) {
    own.addAndGet(bytes);
    total.addAndGet(bytes);
  }

  long bytes() {
    return own.get();
  }
}
