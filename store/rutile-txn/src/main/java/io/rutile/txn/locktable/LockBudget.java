package io.rutile.txn.locktable;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import java.util.concurrent.atomic.AtomicLong;

/** The memory budget of a store's lock tables. Thread-safe. */
final class LockBudget {
  private final AtomicLong usedBytes = new AtomicLong();
  private final CompatCounter.Child successCount;
  private final CompatCounter.Child fullCount;

  private volatile long regionLimitBytes;
  private volatile long storeLimitBytes;

  LockBudget(MetricRegistry metrics) {
    CompatCounter results =
        metrics.counter(
            "tikv_in_memory_pessimistic_locking",
            "Pessimistic lock requests kept in memory (success) or replicated at the memory limit"
                + " (full)",
            "result");
    successCount = results.labels("success");
    fullCount = results.labels("full");
    metrics
        .gauge(
            "tikv_pessimistic_lock_memory_size",
            "Size of the in-memory pessimistic locks, in bytes")
        .labels()
        .setSource(usedBytes::get);
  }

  void setLimits(long regionBytes, long storeBytes) {
    regionLimitBytes = regionBytes;
    storeLimitBytes = storeBytes;
  }

  boolean isEnabled() {
    return storeLimitBytes > 0;
  }

  /** Returns false, reserving nothing, if the region or the store would exceed its limit. */
  boolean reserve(long regionBytes, long growth) {
    if (usedBytes.addAndGet(growth) > storeLimitBytes || regionBytes + growth > regionLimitBytes) {
      release(growth);
      fullCount.increment();
      return false;
    }
    successCount.increment();
    return true;
  }

  void release(long bytes) {
    usedBytes.addAndGet(-bytes);
  }
}
