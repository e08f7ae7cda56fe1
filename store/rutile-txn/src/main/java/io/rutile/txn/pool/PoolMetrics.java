package io.rutile.txn.pool;

import io.rutile.base.metric.Readings;
import io.rutile.txn.pool.TaskSpec.Kind;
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
    putTasks(sink, unified, reads.queued(Kind.LOOKUP), reads.handled(Kind.LOOKUP));
    putTasks(sink, "cop-normal", reads.queued(Kind.QUERY), reads.handled(Kind.QUERY));
    putTasks(sink, "sched-worker-pool", writes.queued(), writes.handled());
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

  private static void putTasks(Sink sink, String pool, int queued, long handled) {
    sink.put("tikv_futurepool_pending_task_total", Map.of(NAME, pool, PRIORITY, "unknown"), queued);
    sink.put("tikv_futurepool_handled_task_total", Map.of(NAME, pool), handled);
  }
}
