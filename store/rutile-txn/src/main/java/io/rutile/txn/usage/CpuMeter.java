package io.rutile.txn.usage;

import io.rutile.base.clock.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Measures the CPU time of one thread's tasks. Reading the thread's CPU clock is a system call, too
 * slow for every point get. So a task shorter than {@link #SHORT_NANOS} is charged its elapsed
 * time. A longer task is charged the CPU time since the last clock reading, minus the time charged
 * to other tasks since then, and capped at its elapsed time. That reading is taken at most {@link
 * #MAX_READING_AGE_NANOS} before the task starts. Owned by the measured thread.
 */
final class CpuMeter {
  private static final long SHORT_NANOS = TimeUnit.MICROSECONDS.toNanos(250);
  static final long MAX_READING_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Clock clock;
  private long readAtNanos;

  /** The last reading of the CPU clock, plus the time of the short tasks since then. */
  private long cpuNanos;

  CpuMeter(Clock clock) {
    this.clock = clock;
    read(clock.monotonicNanos());
  }

  /** Starts a task, and returns the thread's CPU time so far, to be passed to {@link #stop}. */
  long start(long nowNanos) {
    if (nowNanos - readAtNanos >= MAX_READING_AGE_NANOS) {
      read(nowNanos);
    }
    return cpuNanos;
  }

  /** The CPU time of the task that has just ended. */
  long stop(long startCpuNanos, long startNanos, long nowNanos) {
    long elapsed = nowNanos - startNanos;
    if (elapsed < SHORT_NANOS) {
      cpuNanos += elapsed;
      return elapsed;
    }
    read(nowNanos);
    return Math.clamp(cpuNanos - startCpuNanos, 0, elapsed);
  }

  private void read(long nowNanos) {
    readAtNanos = nowNanos;
    cpuNanos = clock.threadCpuNanos();
  }
}
