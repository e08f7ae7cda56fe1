package io.rutile.server.status;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.metric.ProcessMetrics;
import io.rutile.dashboard.LoadHistory;
import io.rutile.dashboard.LoadTotals;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads this store's load from its existing metrics, for PD and for the store's own charts. The
 * dashboard adds no counters of its own. Thread-safe.
 */
public final class LoadSampler {
  private static final String DURATIONS = "tikv_grpc_msg_duration_seconds";

  private final Clock clock;
  private final MetricRegistry metrics;
  private final LoadHistory history = new LoadHistory(List.of());

  public LoadSampler(Clock clock, MetricRegistry metrics) {
    this.clock = clock;
    this.metrics = metrics;
  }

  /** Records the history until the timers are closed. */
  public void start(Timers timers) {
    timers.after(
        LoadHistory.INTERVAL.toNanos(),
        () -> {
          start(timers);
          history.record(clock.wallMillis(), Map.of(0L, totals()), Map.of());
        });
  }

  LoadHistory history() {
    return history;
  }

  LoadTotals totals() {
    Histogram durations = metrics.findHistogram(DURATIONS);
    Map<String, long[]> requests = new HashMap<>();
    if (durations != null) {
      durations
          .counts()
          .forEach((labels, counts) -> requests.merge(labels.getFirst(), counts, LoadSampler::sum));
    }
    requests.values().removeIf(counts -> Arrays.stream(counts).sum() == 0);
    Map<String, Double> process = new HashMap<>();
    ProcessMetrics.readUsage((name, _, value) -> process.put(name, value));
    return new LoadTotals(
        clock.wallMillis(),
        durations == null ? List.of() : Arrays.stream(durations.bounds()).boxed().toList(),
        requests,
        process.getOrDefault("process_cpu_seconds_total", 0.0),
        process.getOrDefault("process_resident_memory_bytes", 0.0));
  }

  private static long[] sum(long[] a, long[] b) {
    long[] total = a.clone();
    for (int i = 0; i < total.length; i++) {
      total[i] += b[i];
    }
    return total;
  }
}
