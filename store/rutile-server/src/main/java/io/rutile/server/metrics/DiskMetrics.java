package io.rutile.server.metrics;

import io.rutile.base.metric.Readings;
import io.rutile.engine.api.EngineMetric;
import io.rutile.engine.api.EngineStatistics;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.store.disk.DiskSpace;
import java.util.Map;

/** Metrics of the KV engine, the Raft log and disk usage. */
public record DiskMetrics(KvEngine engine, SegmentRaftLog log, DiskSpace space)
    implements Readings {
  private static final String STORE_SIZE = "tikv_store_size_bytes";

  /** Rutile has only an append queue; TiKV also has a rewrite queue. */
  private static final Map<String, String> APPEND_QUEUE = Map.of("type", "append");

  /** Maps the engine's flow metrics to the labels of {@code tikv_io_bytes}. */
  private static final Map<String, Map<String, String>> TRAFFIC =
      Map.of(
          "tikv_engine_compaction_flow_bytes/bytes_read",
              Map.of("type", "compaction", "op", "read"),
          "tikv_engine_compaction_flow_bytes/bytes_written",
              Map.of("type", "compaction", "op", "write"),
          "tikv_engine_flow_bytes/flush_write_bytes", Map.of("type", "flush", "op", "write"),
          "tikv_engine_flow_bytes/wal_file_bytes",
              Map.of("type", "foreground_write", "op", "write"));

  @Override
  public void read(Sink sink) {
    EngineStatistics statistics = engine.statistics();
    for (EngineMetric metric : statistics.metrics()) {
      sink.put(metric.name(), metric.labels(), metric.value());
      Map<String, String> traffic = TRAFFIC.get(metric.name() + "/" + metric.labels().get("type"));
      if (traffic != null) {
        sink.put("tikv_io_bytes", traffic, metric.value());
      }
    }
    long logBytes = log.usedBytes();
    sink.put("tikv_engine_size_bytes", Map.of("db", "raft", "type", "default"), logBytes);
    SegmentRaftLog.Stats contents = log.stats();
    sink.put("raft_engine_log_file_count", APPEND_QUEUE, contents.files());
    sink.put("raft_engine_recycled_file_count", APPEND_QUEUE, contents.recycledFiles());
    sink.put("raft_engine_log_entry_count", APPEND_QUEUE, contents.entries());
    sink.put(STORE_SIZE, Map.of("type", "capacity"), space.capacityBytes());
    sink.put(STORE_SIZE, Map.of("type", "available"), space.availableBytes());
    sink.put(STORE_SIZE, Map.of("type", "used"), space.usedBytes());
    sink.put(STORE_SIZE, Map.of("type", "kv_size"), statistics.usedBytes());
    sink.put(STORE_SIZE, Map.of("type", "raft_size"), logBytes);
  }
}
