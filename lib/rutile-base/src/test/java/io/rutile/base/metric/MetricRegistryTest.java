package io.rutile.base.metric;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MetricRegistryTest {
  private final MetricRegistry registry = new MetricRegistry();

  @Test
  void countersKeepTheirNames() {
    CompatCounter counter =
        registry.counter("tikv_engine_flow_bytes", "Bytes and keys of read/written", "db", "type");
    CompatCounter.Child child = counter.labels("kv", "bytes_read");
    child.add(41);
    child.increment();
    registry.counter("tikv_server_raft_message_recv_total", "Messages").labels().increment();
    assertThat(text())
        .contains("# TYPE tikv_engine_flow_bytes untyped")
        .contains("tikv_engine_flow_bytes{db=\"kv\",type=\"bytes_read\"} 42.0")
        .contains("tikv_server_raft_message_recv_total 1.0")
        .doesNotContain("_total_total")
        .doesNotContain("tikv_engine_flow_bytes_total");
  }

  @Test
  void briefModeOmitsUnusedCountersAndHistograms() {
    CompatCounter counter = registry.counter("tikv_scheduler_stage_total", "Stages", "stage");
    counter.labels("write").increment();
    counter.labels("lock_wait");
    registry.histogram("tikv_pd_request_duration_seconds", "Calls", new double[] {1}).labels();
    registry.gauge("tikv_pd_pending_heartbeat_total", "Waiting").labels().set(0);
    registry.registerReadings(
        sink -> sink.put("tikv_engine_pending_compaction_bytes", Map.of(), 0));
    assertThat(text()).contains("lock_wait", "tikv_pd_request_duration_seconds");
    registry.setOmitZeroSeries(true);
    assertThat(text())
        .contains("write", "tikv_pd_pending_heartbeat_total 0", "pending_compaction_bytes 0")
        .doesNotContain("lock_wait", "tikv_pd_request_duration_seconds");
  }

  @Test
  void gaugesSupportSetAddAndCallbacks() {
    Gauge gauge = registry.gauge("tikv_store_size_bytes", "Sizes", "type");
    gauge.labels("capacity").set(10);
    gauge.labels("capacity").add(-3);
    gauge.labels("available").setSource(() -> 5);
    assertThat(text())
        .contains("tikv_store_size_bytes{type=\"capacity\"} 7.0")
        .contains("tikv_store_size_bytes{type=\"available\"} 5.0");
  }

  @Test
  void histogramBoundsAreInclusive() {
    Histogram histogram =
        registry.histogram(
            "tikv_grpc_msg_duration_seconds",
            "Durations",
            Histogram.exponentialBuckets(0.0005, 2, 20),
            "type");
    Histogram.Child child = histogram.labels("kv_get");
    child.observeNanos(500_000);
    child.observeNanos(500_001);
    child.observe(1e9);
    assertThat(text())
        .contains("tikv_grpc_msg_duration_seconds_bucket{type=\"kv_get\",le=\"5.0E-4\"} 1")
        .contains("tikv_grpc_msg_duration_seconds_bucket{type=\"kv_get\",le=\"0.001\"} 2")
        .contains("tikv_grpc_msg_duration_seconds_bucket{type=\"kv_get\",le=\"262.144\"} 2")
        .contains("tikv_grpc_msg_duration_seconds_bucket{type=\"kv_get\",le=\"+Inf\"} 3")
        .contains("tikv_grpc_msg_duration_seconds_count{type=\"kv_get\"} 3");
  }

  @Test
  void readingsAreGroupedByNameAndSurviveAFailingSource() {
    registry.registerReadings(sink -> sink.put("size", Map.of("db", "kv"), 1));
    registry.registerReadings(sink -> {
      sink.put("size", Map.of("db", "raft"), 2);
      throw new IllegalStateException("closed");
    });
    registry.registerReadings(new ProcessMetrics());
    assertThat(text())
        .contains("size{db=\"kv\"} 1.0\nsize{db=\"raft\"} 2.0\n")
        .containsPattern("process_cpu_seconds_total \\S+\n")
        .containsPattern("process_resident_memory_bytes \\S+\n")
        .containsPattern("process_start_time_seconds \\S+\n");
  }

  @Test
  void nameCannotBeReregisteredWithDifferentTypeOrLabels() {
    assertThat(registry.counter("a", "h", "x")).isSameAs(registry.counter("a", "h", "x"));
    assertThatThrownBy(() -> registry.counter("a", "h", "y"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("a is already registered");
    assertThatThrownBy(() -> registry.gauge("a", "h", "x"))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> registry.counter("a", "h", "x").labels("1", "2"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private String text() {
    return new String(registry.scrape(), StandardCharsets.UTF_8);
  }
}
