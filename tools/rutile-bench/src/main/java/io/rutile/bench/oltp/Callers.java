package io.rutile.bench.oltp;

import io.rutile.base.clock.Clock;
import io.rutile.client.RutileClientException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.HdrHistogram.ConcurrentHistogram;

/**
 * A group of virtual threads that repeat an operation until they are stopped. At a fixed rate,
 * latency is measured from each operation's scheduled start, which avoids coordinated omission. The
 * latencies of failed operations are recorded too. Owned by: the thread that starts it.
 */
final class Callers {
  private static final int SIGNIFICANT_DIGITS = 3;

  private final Clock clock = Clock.system();
  private final long startNanos = clock.monotonicNanos();
  private final AtomicLong nextDueNanos = new AtomicLong(startNanos);
  private final ConcurrentHistogram latencies = new ConcurrentHistogram(SIGNIFICANT_DIGITS);
  private final LongAdder failures = new LongAdder();
  private final List<CompletableFuture<Void>> callers = new ArrayList<>();
  private final long intervalNanos;
  private volatile boolean stopped;

  /** Starts the callers. {@code rate} is the total operations per second, or 0 for no limit. */
  Callers(int count, int rate, SplittableRandom seeds, Consumer<SplittableRandom> operation) {
    this.intervalNanos = rate == 0 ? 0 : TimeUnit.SECONDS.toNanos(1) / rate;
    for (int i = 0; i < count; i++) {
      SplittableRandom random = seeds.split();
      callers.add(
          CompletableFuture.runAsync(
              () -> repeat(() -> operation.accept(random)), Thread::startVirtualThread));
    }
  }

  private void repeat(Runnable operation) {
    while (!stopped) {
      long due =
          intervalNanos == 0 ? clock.monotonicNanos() : nextDueNanos.getAndAdd(intervalNanos);
      if (!clock.awaitMonotonic(due)) {
        return;
      }
      try {
        operation.run();
      } catch (RutileClientException e) {
        failures.increment();
      }
      latencies.recordValue(Math.max(0, clock.monotonicNanos() - due));
    }
  }

  /** Waits for the operations in flight, and returns the results. */
  Map<String, Number> stop() {
    stopped = true;
    callers.forEach(CompletableFuture::join);
    long succeeded = latencies.getTotalCount() - failures.sum();
    return Map.of(
        "operations", succeeded,
        "failures", failures.sum(),
        "per_second", succeeded * 1e9 / (clock.monotonicNanos() - startNanos),
        "p50_ms", latencies.getValueAtPercentile(50) / 1e6,
        "p99_ms", latencies.getValueAtPercentile(99) / 1e6,
        "max_ms", latencies.getMaxValue() / 1e6);
  }
}
