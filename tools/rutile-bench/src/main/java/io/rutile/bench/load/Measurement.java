package io.rutile.bench.load;

import io.rutile.base.error.ErrorCategory;
import io.rutile.bench.error.BenchException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The latencies and counts of one or more runs. Any thread may record. Only operations between
 * {@link #start()} and {@link #stop()} are kept.
 */
final class Measurement {
  private static final long MAX_LATENCY_NANOS = 3_600_000_000_000L;
  private static final int SIGNIFICANT_DIGITS = 3;
  private static final long SLOW_NANOS = 10_000_000;
  private static final long INTERVAL_MILLIS = 100;

  private final String name;
  private final ConcurrentHistogram latencies =
      new ConcurrentHistogram(MAX_LATENCY_NANOS, SIGNIFICANT_DIGITS);
  private final Map<Operation, ConcurrentHistogram> latenciesByType = new ConcurrentSkipListMap<>();

  /** The slow operations that completed in each interval, keyed by its start as a Unix time. */
  private final Map<Long, LongAdder> slowIntervals = new ConcurrentSkipListMap<>();

  private final LongAdder operations = new LongAdder();
  private final LongAdder errors = new LongAdder();
  private final LongAdder retries = new LongAdder();
  private final @Nullable DoubleSupplier serverSeconds;
  private volatile boolean running;
  private volatile @Nullable String lastError;
  private long startNanos;

  /** The total duration of the finished measurements. */
  private long measuredNanos;

  /** The servers' CPU time in the finished measurements, or NaN. */
  private double serverCpuSeconds;

  Measurement(String name) {
    this.name = name;
    this.serverSeconds = null;
  }

  /**
   * Also measures the servers' CPU time.
   *
   * @param serverSeconds supplies the servers' CPU time so far, or NaN if they do not report it
   */
  Measurement(String name, DoubleSupplier serverSeconds) {
    this.name = name;
    this.serverSeconds = serverSeconds;
  }

  String name() {
    return name;
  }

  /** Returns whether this measures a cluster rather than a baseline. */
  boolean isCluster() {
    return serverSeconds != null;
  }

  private double serverSeconds() {
    return serverSeconds == null ? Double.NaN : serverSeconds.getAsDouble();
  }

  void start() {
    serverCpuSeconds -= serverSeconds();
    startNanos = System.nanoTime();
    running = true;
  }

  void stop() {
    running = false;
    measuredNanos += System.nanoTime() - startNanos;
    serverCpuSeconds += serverSeconds();
  }

  void recordSuccess(long latencyNanos) {
    if (running) {
      operations.increment();
      latencies.recordValue(Math.min(latencyNanos, MAX_LATENCY_NANOS));
      if (latencyNanos > SLOW_NANOS) {
        long now = System.currentTimeMillis();
        slowIntervals
            .computeIfAbsent(now - now % INTERVAL_MILLIS, _ -> new LongAdder())
            .increment();
      }
    }
  }

  /** Records a successful operation, both in the totals and under its type. */
  void recordSuccess(Operation type, long latencyNanos) {
    recordSuccess(latencyNanos);
    if (running) {
      latenciesByType
          .computeIfAbsent(
              type, _ -> new ConcurrentHistogram(MAX_LATENCY_NANOS, SIGNIFICANT_DIGITS))
          .recordValue(Math.min(latencyNanos, MAX_LATENCY_NANOS));
    }
  }

  void recordError() {
    if (running) {
      errors.increment();
    }
  }

  /** Records a request that got no response or cannot succeed. */
  void recordError(Throwable cause) {
    lastError = cause.getMessage();
    recordError();
  }

  long errors() {
    return errors.sum();
  }

  /** Throws if there is nothing to report because no operation succeeded. */
  void requireOperations() {
    if (operations() == 0) {
      String error = lastError;
      throw new BenchException(
          ErrorCategory.RETRY_LATER,
          name + ": no operation succeeded" + (error == null ? "" : "; last error: " + error));
    }
  }

  /** Records a retry after a region error or a lock conflict. */
  void recordRetry() {
    if (running) {
      retries.increment();
    }
  }

  long operations() {
    return operations.sum();
  }

  double seconds() {
    return (measuredNanos + (running ? System.nanoTime() - startNanos : 0)) / 1e9;
  }

  double perSecond() {
    return operations() / seconds();
  }

  /** Returns the servers' CPU time per operation, or NaN if they do not report it. */
  double serverMicros() {
    return serverCpuSeconds * 1e6 / operations();
  }

  double latencyMillis(double percentile) {
    return latencies.getValueAtPercentile(percentile) / 1e6;
  }

  /** Returns the results for JSON output, with rates per second and latencies in milliseconds. */
  Map<String, Object> toMap() {
    Map<String, Object> map = new LinkedHashMap<>();
    map.put("operations", operations());
    map.put("seconds", rounded(seconds()));
    map.put("perSecond", rounded(perSecond()));
    map.putAll(percentiles(latencies));
    if (!Double.isNaN(serverMicros())) {
      map.put("serverMicros", rounded(serverMicros()));
    }
    map.put("errors", errors());
    map.put("retries", retries.sum());
    byType().forEach((type, histogram) -> map.put(type, percentiles(histogram)));
    map.put("slowIntervals", slowIntervals);
    return map;
  }

  /**
   * Formats a table row to go under {@link #tableHeader()}. A mixed workload gets an additional row
   * per operation type.
   */
  String toRow() {
    StringJoiner rows = new StringJoiner(System.lineSeparator());
    rows.add(
        latencyColumns(name, latencies)
            + String.format(
                Locale.ROOT,
                " %10s %8d %8d",
                Double.isNaN(serverMicros())
                    ? "-"
                    : String.format(Locale.ROOT, "%.1f", serverMicros()),
                errors(),
                retries.sum()));
    byType().forEach((type, histogram) -> rows.add(latencyColumns("  " + type, histogram)));
    return rows.toString();
  }

  /** Returns the latencies by operation type; empty unless the workload was mixed. */
  private Map<String, Histogram> byType() {
    Map<String, Histogram> byName = new LinkedHashMap<>();
    latenciesByType.forEach(
        (type, histogram) -> byName.put(type.name().toLowerCase(Locale.ROOT), histogram));
    return byName.size() > 1 ? byName : Map.of();
  }

  private String latencyColumns(String label, Histogram histogram) {
    StringBuilder row =
        new StringBuilder(
            String.format(
                Locale.ROOT, "%-22s %12.0f", label, histogram.getTotalCount() / seconds()));
    for (double millis : percentiles(histogram).values()) {
      row.append(String.format(Locale.ROOT, " %9.3f", millis));
    }
    return row.toString();
  }

  private static Map<String, Double> percentiles(Histogram histogram) {
    Map<String, Double> millis = new LinkedHashMap<>();
    millis.put("p50Millis", rounded(histogram.getValueAtPercentile(50) / 1e6));
    millis.put("p95Millis", rounded(histogram.getValueAtPercentile(95) / 1e6));
    millis.put("p99Millis", rounded(histogram.getValueAtPercentile(99) / 1e6));
    millis.put("p999Millis", rounded(histogram.getValueAtPercentile(99.9) / 1e6));
    millis.put("maxMillis", rounded(histogram.getMaxValue() / 1e6));
    return millis;
  }

  static String tableHeader() {
    return String.format(
        Locale.ROOT,
        "%-22s %12s %9s %9s %9s %9s %9s %10s %8s %8s",
        "",
        "ops/s",
        "p50 ms",
        "p95 ms",
        "p99 ms",
        "p99.9 ms",
        "max ms",
        "server us",
        "errors",
        "retries");
  }

  private static double rounded(double value) {
    return Math.round(value * 1000) / 1000.0;
  }
}
