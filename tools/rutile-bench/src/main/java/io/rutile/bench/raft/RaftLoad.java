package io.rutile.bench.raft;

import io.rutile.base.clock.Clock;
import io.rutile.base.text.Texts;
import java.lang.management.ManagementFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import org.HdrHistogram.ConcurrentHistogram;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a fixed number of writes in flight for the benchmark's duration. Each write is started by
 * the thread that acknowledges the previous one.
 */
final class RaftLoad {
  private static final double NANOS_PER_MICRO = 1e3;
  private static final double NANOS_PER_MILLI = 1e6;

  private final LoadOptions options;
  private final Clock clock;
  private final LongFunction<? extends CompletableFuture<?>> writes;
  private final AtomicLong nextSequence = new AtomicLong();
  private final LongAdder succeeded = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final ConcurrentHistogram latencyNanos = new ConcurrentHistogram(3);
  private final CountDownLatch running;
  private final long measureStartNanos;
  private final long endNanos;

  /**
   * @param writes starts the write with the given sequence number, from 0, and returns a future of
   *     its acknowledgement
   */
  RaftLoad(LoadOptions options, Clock clock, LongFunction<? extends CompletableFuture<?>> writes) {
    this.options = options;
    this.clock = clock;
    this.writes = writes;
    this.running = new CountDownLatch(options.inFlight);
    this.measureStartNanos =
        clock.monotonicNanos() + TimeUnit.SECONDS.toNanos(options.warmupSeconds);
    this.endNanos = measureStartNanos + TimeUnit.SECONDS.toNanos(options.durationSeconds);
  }

  /** The resources that the whole process used during the measurement. */
  private record Cost(long cpuNanos, long allocatedBytes) {
    static Cost current() {
      return new Cost(RaftLoad.cpuNanos(), RaftLoad.allocatedBytes());
    }

    Cost since(Cost earlier) {
      return new Cost(cpuNanos - earlier.cpuNanos, allocatedBytes - earlier.allocatedBytes);
    }
  }

  /**
   * The result of a load.
   *
   * @param failed the number of failed writes, including the warm-up
   * @param text all figures, as {@code name=value}
   */
  record Result(long failed, String text) {
    @Override
    public String toString() {
      return text;
    }
  }

  /** Runs the load, and waits until all writes have finished. */
  Result run() {
    for (int i = 0; i < options.inFlight; i++) {
      writeUntilPending();
    }
    clock.awaitMonotonic(measureStartNanos);
    Cost before = Cost.current();
    clock.awaitMonotonic(endNanos);
    Cost used = Cost.current().since(before);
    boolean interrupted = false;
    while (running.getCount() > 0) {
      try {
        running.await();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return result(used);
  }

  private Result result(Cost used) {
    long writes = succeeded.sum();
    return new Result(
        failed.sum(),
        Texts.format(
            "inFlight=%d entryBytes=%d writesPerSecond=%.0f cpuMicrosPerWrite=%.1f"
                + " allocatedPerWrite=%d p50Ms=%.1f p99Ms=%.1f failed=%d threads=%d",
            options.inFlight,
            options.entryBytes,
            (double) writes / options.durationSeconds,
            used.cpuNanos() / NANOS_PER_MICRO / Math.max(1, writes),
            used.allocatedBytes() / Math.max(1, writes),
            latencyNanos.getValueAtPercentile(50) / NANOS_PER_MILLI,
            latencyNanos.getValueAtPercentile(99) / NANOS_PER_MILLI,
            failed.sum(),
            ManagementFactory.getThreadMXBean().getThreadCount()));
  }

  /**
   * Issues writes until one is pending. It loops instead of recursing, because rejected writes
   * complete immediately.
   */
  private void writeUntilPending() {
    while (true) {
      long sentNanos = clock.monotonicNanos();
      if (sentNanos - endNanos >= 0) {
        running.countDown();
        return;
      }
      CompletableFuture<?> write = writes.apply(nextSequence.getAndIncrement());
      if (!write.isDone()) {
        write.whenComplete((applied, failure) -> {
          record(sentNanos, failure);
          writeUntilPending();
        });
        return;
      }
      record(sentNanos, write.isCompletedExceptionally() ? write.exceptionNow() : null);
    }
  }

  private void record(long sentNanos, @Nullable Throwable failure) {
    long now = clock.monotonicNanos();
    if (failure != null) {
      failed.increment();
    } else if (now - measureStartNanos > 0 && now - endNanos < 0) {
      succeeded.increment();
      latencyNanos.recordValue(now - sentNanos);
    }
  }

  static long cpuNanos() {
    var system =
        (com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    return system.getProcessCpuTime();
  }

  /** Returns the bytes that all threads have allocated on the heap so far. */
  private static long allocatedBytes() {
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    return threads.getTotalThreadAllocatedBytes();
  }
}
