package io.rutile.txn.scheduler;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Admission control for writes. Ordinary work is rejected while the pending write bytes or the
 * requests' memory exceed their limits, or when flow control rejects it. System and high-priority
 * work is counted but always admitted. Thread-safe.
 */
final class AdmissionControl {
  /** The approximate memory of a running command, beyond its request's bytes. */
  private static final long COMMAND_OVERHEAD_BYTES = 1024;

  private final AtomicLong pendingWriteBytes = new AtomicLong();
  private final AtomicLong memoryBytes = new AtomicLong();
  private final EngineFlowControl flow;
  private volatile long pendingWriteThreshold;
  private volatile long memoryQuota;

  AdmissionControl(EngineFlowControl flow, long pendingWriteThreshold, long memoryQuota) {
    this.flow = flow;
    this.pendingWriteThreshold = pendingWriteThreshold;
    this.memoryQuota = memoryQuota;
  }

  void setLimits(long newPendingWriteThreshold, long newMemoryQuota) {
    pendingWriteThreshold = newPendingWriteThreshold;
    memoryQuota = newMemoryQuota;
  }

  /**
   * Tries to admit work; on success, the caller must later call {@link #release} with the same
   * bytes. The work's own size is not checked, or a write larger than a limit would be rejected as
   * busy forever.
   */
  boolean tryAcquire(long bytes, boolean exempt) {
    long memory = bytes + COMMAND_OVERHEAD_BYTES;
    boolean busy =
        !exempt
            && (pendingWriteBytes.get() >= pendingWriteThreshold
                || memoryBytes.get() >= memoryQuota
                || !flow.tryAdmit(bytes));
    if (busy) {
      return false;
    }
    pendingWriteBytes.addAndGet(bytes);
    memoryBytes.addAndGet(memory);
    return true;
  }

  void release(long bytes) {
    pendingWriteBytes.addAndGet(-bytes);
    memoryBytes.addAndGet(-(bytes + COMMAND_OVERHEAD_BYTES));
  }

  /** The number of commands in flight, derived from their overhead. */
  long running() {
    return Math.max(0, memoryBytes.get() - pendingWriteBytes.get()) / COMMAND_OVERHEAD_BYTES;
  }

  long memoryBytes() {
    return memoryBytes.get();
  }

  long memoryQuota() {
    return memoryQuota;
  }

  long pendingWriteBytes() {
    return pendingWriteBytes.get();
  }
}
