package io.rutile.txn.usage;

import io.rutile.base.clock.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Measures the CPU time of one thread's tasks. Reading the thread's CPU clock is a system call, too
 * slow for every point get, so it is read at most once per {@link #RESOLUTION_NANOS}. A shorter
 * task is charged its elapsed time. A longer one is charged the CPU time since the last reading
 * before it. Either way the error is below the resolution. Owned by that thread.
 */
final class CpuMeter {
  static final long RESOLUTION_NANOS = TimeUnit.MICROSECONDS.toNanos(250);

  private final Clock clock;
  private long readAtNanos;
  private long cpuNanos;

  CpuMeter(Clock clock) {
    this.clock = clock;
    read(clock.monotonicNanos());
  }

  /** A task starts; returns its mark for {@link #stop}. */
  long start(long nowNanos) {
    if (nowNanos - readAtNanos >= RESOLUTION_NANOS) {
      read(nowNanos);
    }
    return cpuNanos;
  }

  /** The CPU time of the task that has just ended. */
  long stop(long mark, long startNanos, long nowNanos) {
    long elapsed = nowNanos - startNanos;
    if (elapsed < RESOLUTION_NANOS) {
      return elapsed;
    }
    read(nowNanos);
    return Math.clamp(cpuNanos - mark, 0, elapsed);
  }

  private void read(long nowNanos) {
    readAtNanos = nowNanos;
    cpuNanos = clock.threadCpuNanos();
  }
}
