package io.rutile.pd.tso;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;

/**
 * What happens to timestamps, under PD's names. Outlives a leadership, as counters must not go
 * back. Safe for use by any thread.
 */
public final class TsoMetrics {
  private static final double[] SECONDS = Histogram.exponentialBuckets(0.0005, 2, 13);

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
                SECONDS)
            .labels();
  }

  /** The bound of timestamps was moved and made durable. */
  void saved() {
    saved.increment();
  }

  /** The clock stands before a time that was given already. */
  void clockBehind() {
    clockBehind.increment();
  }

  /** Now, for {@link #handled}. */
  public long nanos() {
    return clock.monotonicNanos();
  }

  /**
   * A request for timestamps was answered.
   *
   * @param times for how many requests it stands
   */
  public void handled(long beganNanos, int times) {
    handled.observeNanos(clock.monotonicNanos() - beganNanos, times);
  }
}
