package io.rutile.server.status;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.dashboard.Vitals;
import io.rutile.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Collects a serving store's {@link Vitals}. Safe for use by any thread. */
public final class VitalsSource implements Supplier<Vitals> {
  /** A region counts as leaderless after two scans, so an ordinary election is never reported. */
  private static final long SCAN_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  private static final String LOG_WRITES = "tikv_raftstore_append_log_duration_seconds";
  private static final double SLOW_SECONDS = 0.1;

  private final Store store;
  private final MetricRegistry metrics;
  private final Supplier<Duration> logLagLimit;
  private final Clock clock;

  /** Guarded by {@code this}, like the fields below. */
  private long scannedNanos;

  private Set<Long> suspects = Set.of();
  private List<Long> leaderless = List.of();

  public VitalsSource(
      Store store, MetricRegistry metrics, Supplier<Duration> logLagLimit, Clock clock) {
    this.store = store;
    this.metrics = metrics;
    this.logLagLimit = logLagLimit;
    this.clock = clock;
    this.scannedNanos = clock.monotonicNanos();
  }

  @Override
  public Vitals get() {
    return new Vitals(
        store.storeId(),
        slowWriteMillis(),
        TimeUnit.NANOSECONDS.toMillis(store.diskStallNanos()),
        leaderlessRegions(),
        logLagLimit.get().toMillis());
  }

  /** Counts each write as the middle of its histogram bucket. */
  private long slowWriteMillis() {
    Histogram writes = Objects.requireNonNull(metrics.findHistogram(LOG_WRITES));
    double[] bounds = writes.bounds();
    double seconds = 0;
    for (long[] counts : writes.counts().values()) {
      for (int i = 1; i < bounds.length; i++) {
        double middle = (bounds[i - 1] + bounds[i]) / 2;
        seconds += middle >= SLOW_SECONDS ? middle * counts[i] : 0;
      }
    }
    return Math.round(seconds * 1e3);
  }

  private synchronized List<Long> leaderlessRegions() {
    long now = clock.monotonicNanos();
    if (now - scannedNanos >= SCAN_NANOS) {
      scannedNanos = now;
      Set<Long> found =
          store.regions().stream()
              .filter(status -> status.leader() == null)
              .map(status -> status.region().getId())
              .collect(Collectors.toSet());
      leaderless = found.stream().filter(suspects::contains).toList();
      suspects = found;
    }
    return leaderless;
  }
}
