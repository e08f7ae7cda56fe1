package io.rutile.txn.pool;

import io.rutile.base.metric.Readings;
import java.util.List;
import java.util.Map;

/** Exports the pools' pending and handled task counts, with TiKV's metric names. */
public record PoolMetrics(TaskPool reads, TaskPool writes, List<TaskPool> garbage)
    implements Readings {
  private static final String PRIORITY = "priority";
  private static final String NAME = "name";

  @Override
  public void read(Sink sink) {
    String unified = "unified-read-pool";
    sink.put("tikv_unified_read_pool_thread_count", Map.of(NAME, unified), reads.threads());
    sink.put(
        "tikv_unified_read_pool_running_tasks",
        Map.of(NAME, unified, PRIORITY, "unknown"),
        reads.queued());
    Map.of(unified, reads, "sched-worker-pool", writes)
        .forEach((name, pool) -> {
          sink.put(
              "tikv_futurepool_pending_task_total",
              Map.of(NAME, name, PRIORITY, "unknown"),
              pool.queued());
          sink.put("tikv_futurepool_handled_task_total", Map.of(NAME, name), pool.handled());
        });
    Map<String, String> collector = Map.of(NAME, "gc-worker");
    sink.put(
        "tikv_worker_pending_task_total",
        collector,
        garbage.stream().mapToInt(TaskPool::queued).sum());
    sink.put(
        "tikv_worker_handled_task_total",
        collector,
        garbage.stream().mapToLong(TaskPool::handled).sum());
  }
}
