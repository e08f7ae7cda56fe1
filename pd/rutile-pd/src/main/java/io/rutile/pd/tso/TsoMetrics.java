package io.rutile.pd.tso;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;

/**
 * TSO metrics, under PD's names. They outlive a leader term, because counters must not reset.
 * Thread-safe.
 */
public final class TsoMetrics {
  private static final double[] DURATION_BUCKETS = Histogram.exponentialBuckets(0.0005, 2, 13);

  private final Clock clock;
  private final CompatCounter.Child saved;
  private final CompatCounter.Child clockBehind;
  private final Histogram.Child handled;

  public TsoMetrics(MetricRegistry registry, Clock clock) {
    this.clock = clock;
    CompatCounter events = registry.counter("pd_tso_events", "Counter of tso events", "type", "dc");
    saved = events.labels("save", "global");
    clockBehind = events.labels("system_time_slow", "global");
    handled =
        registry
            .histogram(
                "pd_server_handle_tso_duration_seconds",
                "Bucketed histogram of processing time (s) of handled tso requests.",
                DURATION_BUCKETS)
            .labels();
  }

  void recordSave() {
    saved.increment();
  }

  /** Counts an update at which the wall clock was behind the TSO. */
  void recordClockBehind() {
    clockBehind.increment();
  }

  /** The start time to pass to {@link #recordLatency}. */
  public long nanos() {
    return clock.monotonicNanos();
  }

  /** Records the latency of a sampled request that represents {@code weight} requests. */
  public void recordLatency(long startNanos, int weight) {
    handled.observeNanos(clock.monotonicNanos() - startNanos, weight);
  }
}
