package io.rutile.dashboard;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates one or more sampling rounds, each of which covers all stores, into one {@link
 * LoadPoint}. Owned by a {@link LoadHistory}.
 */
final class LoadWindow {
  /** Bounds the size of a point. Less frequent request types are summed as {@code other}. */
  private static final int MAX_REQUEST_TYPES = 8;

  private static final MathContext PRECISION = new MathContext(4);

  private final Map<String, Double> rates = new HashMap<>();
  private final Map<String, Long> peaks = new TreeMap<>();

  /** Requests by the upper bound of their latency bucket. */
  private final TreeMap<Double, Long> latencies = new TreeMap<>();

  private double cpuCores;
  private double memoryBytes;
  private int rounds;

  /** Adds one store's load between two samples. */
  void addStore(LoadTotals before, LoadTotals after) {
    double seconds = (after.millis() - before.millis()) / 1e3;
    List<Double> bounds = after.bounds();
    if (seconds <= 0 || after.cpuSeconds() < before.cpuSeconds() || bounds.isEmpty()) {
      return; // The store has restarted, or its clock was set back.
    }
    cpuCores += (after.cpuSeconds() - before.cpuSeconds()) / seconds;
    memoryBytes += after.memoryBytes();
    after
        .requests()
        .forEach((type, counts) -> {
          long[] old =
              Arrays.copyOf(before.requests().getOrDefault(type, new long[0]), counts.length);
          for (int i = 0; i < counts.length; i++) {
            long added = Math.max(0, counts[i] - old[i]);
            latencies.merge(bounds.get(Math.min(i, bounds.size() - 1)), added, Long::sum);
            if (added > 0) {
              rates.merge(type, added / seconds, Double::sum);
            }
          }
        });
  }

  void endRound(Map<String, Long> gauges) {
    gauges.forEach((name, value) -> peaks.merge(name, value, Math::max));
    rounds++;
  }

  LoadPoint toPoint(long millis) {
    Map<String, Double> requests = new TreeMap<>();
    rates.entrySet().stream()
        .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
        .forEachOrdered(rate ->
            requests.merge(
                requests.size() < MAX_REQUEST_TYPES ? rate.getKey() : "other",
                rate.getValue(),
                Double::sum));
    requests.replaceAll((_, sum) -> rounded(sum / rounds));
    return new LoadPoint(
        millis,
        requests,
        percentile(0.5),
        percentile(0.99),
        rounded(cpuCores / rounds),
        (long) (memoryBytes / rounds),
        peaks);
  }

  /** Interpolates within the bucket, as Prometheus does. */
  private @Nullable Double percentile(double quantile) {
    double rank = quantile * latencies.values().stream().mapToLong(Long::longValue).sum();
    double lower = 0;
    for (Map.Entry<Double, Long> bucket : latencies.entrySet()) {
      if (bucket.getValue() > 0 && rank <= bucket.getValue()) {
        return rounded(lower + (bucket.getKey() - lower) * rank / bucket.getValue());
      }
      rank -= bucket.getValue();
      lower = bucket.getKey();
    }
    return null;
  }

  private static double rounded(double value) {
    return new BigDecimal(value, PRECISION).doubleValue();
  }
}
