package io.rutile.server.metrics;

import io.rutile.base.log.ErrorCounts;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.metric.ProcessMetrics;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.Machine;

/** Registers a store's process, disk and configuration metrics. */
public final class StoreReadings {
  private StoreReadings() {}

  public static void register(
      MetricRegistry metrics, LiveConfig live, DiskMetrics disk, MemoryQuota requests) {
    Machine machine = Machine.current();
    metrics
        .gauge("tikv_server_cpu_cores_quota", "CPU cores available to this store")
        .set(machine.cores());
    metrics
        .gauge("tikv_server_memory_quota_bytes", "Memory available to this store, in bytes")
        .set(machine.memoryBytes());
    Gauge quota =
        metrics.gauge(
            "rutile_request_memory_bytes",
            "Use and capacity of server.grpc-memory-pool-quota",
            "type");
    quota.labels("in_use").setSource(requests::usedBytes);
    quota.labels("capacity").setSource(requests::limitBytes);
    metrics.registerReadings(new ProcessMetrics());
    metrics.registerReadings(new MemoryMetrics());
    metrics.registerReadings(
        new ThreadMetrics(() -> live.current().storageSettings().reads().threads()));
    metrics.registerReadings(new ErrorCounts("tikv_critical_error_total"));
    metrics.registerReadings(new SettingMetrics(live::values));
    metrics.registerReadings(disk);
  }
}
