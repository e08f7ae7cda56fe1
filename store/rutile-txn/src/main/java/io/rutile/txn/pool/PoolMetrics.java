package io.rutile.txn.pool;

import io.rutile.base.metric.Readings;
import io.rutile.txn.pool.TaskSpec.Kind;
import java.util.List;
import java.util.Map;

/** Exports the pools' pending and handled task counts, with TiKV's metric names. */
public record PoolMetrics(TaskPool readPool, TaskPool schedulerPool, List<TaskPool> gcPools)
    implements Readings {
  private static final String PRIORITY = "priority";
  private static final String NAME = "name";

  @Override
  public void read(Sink sink) {
    String unified = "unified-read-pool";
    sink.put("tikv_unified_read_pool_thread_count", Map.of(NAME, unified), readPool.threads());
    sink.put(
        "tikv_unified_read_pool_running_tasks",
        Map.of(NAME, unified, PRIORITY, "unknown"),
        readPool.queued());
    putTasks(sink, unified, readPool.queued(Kind.LOOKUP), readPool.handled(Kind.LOOKUP));
    putTasks(sink, "cop-normal", readPool.queued(Kind.QUERY), readPool.handled(Kind.QUERY));
    putTasks(sink, "sched-worker-pool", schedulerPool.queued(), schedulerPool.handled());
    Map<String, String> gcLabels = Map.of(NAME, "gc-worker");
    sink.put(
        "tikv_worker_pending_task_total",
        gcLabels,
        gcPools.stream().mapToInt(TaskPool::queued).sum());
    sink.put(
        "tikv_worker_handled_task_total",
        gcLabels,
        gcPools.stream().mapToLong(TaskPool::handled).sum());
  }

  private static void putTasks(Sink sink, String pool, int queued, long handled) {
    sink.put("tikv_futurepool_pending_task_total", Map.of(NAME, pool, PRIORITY, "unknown"), queued);
    sink.put("tikv_futurepool_handled_task_total", Map.of(NAME, pool), handled);
  }
}
