package io.rutile.store.settings;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;

/** Metrics of region snapshots, with TiKV's names. Thread-safe. */
public final class SnapshotMetrics {
  private static final String GENERATE = "generate";
  private static final String APPLY = "apply";

  private final Histogram.Child generateDuration;
  private final Histogram.Child applyDuration;
  private final Histogram.Child generateWait;
  private final Histogram.Child sending;
  private final Histogram.Child sizes;
  private final Gauge inFlight;
  private final Gauge.Child pendingApplies;
  private final CompatCounter generated;
  private final CompatCounter.Child sent;
  private final CompatCounter.Child received;

  SnapshotMetrics(MetricRegistry registry) {
    Histogram seconds =
        registry.histogram(
            "tikv_raftstore_snapshot_duration_seconds",
            "Time to generate or apply a region snapshot.",
            Histogram.exponentialBuckets(0.0005, 2.0, 20),
            "type");
    generateDuration = seconds.labels(GENERATE);
    applyDuration = seconds.labels(APPLY);
    generateWait =
        StoreMetrics.seconds(
            registry,
            "tikv_raftstore_snapshot_generation_wait_duration_seconds",
            "Time that a snapshot request waits before generation starts.");
    sending =
        registry
            .histogram(
                "tikv_server_send_snapshot_duration_seconds",
                "Time to send a snapshot.",
                Histogram.exponentialBuckets(0.05, 2.0, 20))
            .labels();
    sizes =
        registry
            .histogram(
                "tikv_snapshot_size",
                "Size of sent snapshots, in bytes.",
                Histogram.exponentialBuckets(1024.0, 2.0, 31))
            .labels();
    inFlight =
        registry.gauge(
            "tikv_raftstore_snapshot_traffic_total", "Snapshots being sent or received.", "type");
    pendingApplies =
        registry
            .gauge(
                "tikv_raftstore_snapshot_pending_applies",
                "Snapshots received and waiting to be applied.")
            .labels();
    generated =
        registry.counter(
            "tikv_raftstore_snapshot_total",
            "Snapshots processed, by type and status.",
            "type",
            "status");
    for (String type : new String[] {GENERATE, APPLY}) {
      generated.labels(type, "success");
      generated.labels(type, "fail");
    }
    CompatCounter tasks =
        registry.counter(
            "tikv_server_snapshot_task_total", "Snapshot send and receive tasks.", "type");
    sent = tasks.labels("send");
    received = tasks.labels("recv");
  }

  public void recordGenerationWait(long waitedNanos) {
    generateWait.observeNanos(waitedNanos);
  }

  public void recordGenerated(long nanos, long bytes) {
    generateDuration.observeNanos(nanos);
    sizes.observe(bytes);
    generated.labels(GENERATE, "success").increment();
  }

  public void recordGenerationFailure() {
    generated.labels(GENERATE, "fail").increment();
  }

  public void recordInstalled(long nanos) {
    applyDuration.observeNanos(nanos);
    generated.labels(APPLY, "success").increment();
    received.increment();
  }

  /** Records an attempt to send a snapshot, successful or not. */
  public void recordSent(long nanos) {
    sending.observeNanos(nanos);
    sent.increment();
  }

  public void setInFlight(int sendingCount, int receivingCount, int applyingCount) {
    inFlight.labels("sending").set(sendingCount);
    inFlight.labels("receiving").set(receivingCount);
    inFlight.labels("applying").set(applyingCount);
    pendingApplies.set(applyingCount);
  }
}
