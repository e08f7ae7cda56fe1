package io.rutile.server.metrics;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import java.util.concurrent.CompletionStage;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/** Metrics of a store's calls to PD and of its region heartbeats. Thread-safe. */
public final class PdMetrics {
  private final Clock clock;
  private final Histogram calls;
  private final CompatCounter.Child heartbeats;
  private final CompatCounter.Child operatorSteps;
  private final CompatCounter.Child responses;
  private final CompatCounter.Child reconnections;
  private final Gauge.Child pendingHeartbeats;
  private final Histogram.Child regionBytes;
  private final Histogram.Child writtenBytes;
  private final Histogram.Child writtenKeys;

  public PdMetrics(MetricRegistry registry, Clock clock) {
    this.clock = clock;
    calls =
        registry.histogram(
            "tikv_pd_request_duration_seconds",
            "Duration of requests to PD.",
            Histogram.exponentialBuckets(0.00001, 2, 26),
            "type");
    CompatCounter messages =
        registry.counter(
            "tikv_pd_heartbeat_message_total",
            "Region heartbeat messages exchanged with PD, by type.",
            "type");
    heartbeats = messages.labels("send");
    responses = messages.labels("recv");
    operatorSteps = messages.labels("order");
    messages.labels("noop");
    reconnections =
        registry
            .counter(
                "tikv_pd_reconnect_total",
                "Reconnections of the region heartbeat stream to PD.",
                "type")
            .labels("success");
    pendingHeartbeats =
        registry
            .gauge("tikv_pd_pending_heartbeat_total", "Region heartbeats waiting to be sent to PD.")
            .labels();
    regionBytes =
        registry
            .histogram(
                "tikv_raftstore_region_size",
                "Approximate region sizes reported in heartbeats, in bytes.",
                Histogram.exponentialBuckets(1 << 20, 2, 20))
            .labels();
    writtenBytes =
        registry
            .histogram(
                "tikv_region_written_bytes",
                "Bytes written to a region between two heartbeats.",
                Histogram.exponentialBuckets(256, 2, 20))
            .labels();
    writtenKeys =
        registry
            .histogram(
                "tikv_region_written_keys",
                "Keys written to a region between two heartbeats.",
                Histogram.exponentialBuckets(1, 2, 20))
            .labels();
  }

  /** Makes a call and times it. */
  public <R> CompletionStage<R> time(String type, Supplier<CompletionStage<R>> call) {
    long startNanos = clock.monotonicNanos();
    CompletionStage<R> result = call.get();
    Async.whenComplete(
        result,
        (response, failure) ->
            calls.labels(type).observeNanos(clock.monotonicNanos() - startNanos));
    return result;
  }

  public void recordReconnect() {
    reconnections.increment();
  }

  public void setPendingHeartbeatsSource(DoubleSupplier count) {
    pendingHeartbeats.setSource(count);
  }

  public void recordHeartbeat(RegionHeartbeatRequest report) {
    heartbeats.increment();
    regionBytes.observe(report.getApproximateSize());
    writtenBytes.observe(report.getBytesWritten());
    writtenKeys.observe(report.getKeysWritten());
  }

  /** Records an operator step that PD has sent for a region. */
  public void recordOperatorStep() {
    responses.increment();
    operatorSteps.increment();
  }
}
