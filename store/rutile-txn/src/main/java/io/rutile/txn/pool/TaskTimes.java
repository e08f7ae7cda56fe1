package io.rutile.txn.pool;

import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import java.util.Map;

/**
 * Histograms of task wait and run times, with TiKV's metric names. Tasks are short and frequent, so
 * only one in {@value #SAMPLE_INTERVAL} is sampled, and each sample is counted that many times.
 */
final class TaskTimes {
  /** The sampling interval, in tasks. Must be a power of two. */
  static final int SAMPLE_INTERVAL = 32;

  private static final double[] SECONDS = Histogram.exponentialBuckets(0.00001, 2.0, 20);
  private static final Map<String, String> NAMES =
      Map.of("read", "unified-read-pool", "query", "cop-normal", "scheduler", "sched-worker-pool");

  private final Histogram waits;
  private final Histogram executions;
  private final String name;
  private final Histogram.Child runs;
  private final Histogram.Child slices;

  TaskTimes(MetricRegistry registry, String pool) {
    name = NAMES.getOrDefault(pool, pool);
    waits =
        registry.histogram(
            "tikv_yatp_pool_schedule_wait_duration",
            "Time that tasks wait for a pool thread.",
            SECONDS,
            "name",
            "priority");
    executions =
        registry.histogram(
            "tikv_yatp_pool_schedule_exec_duration",
            "Execution time of tasks, by priority.",
            Histogram.exponentialBuckets(0.00001, 2.0, 22),
            "name",
            "priority");
    runs = times(registry, "tikv_yatp_task_exec_duration").labels(name, "0");
    slices = times(registry, "tikv_yatp_task_poll_duration").labels(name, "0");
  }

  private static Histogram times(MetricRegistry registry, String metric) {
    return registry.histogram(metric, "Execution time of tasks.", SECONDS, "name", "level");
  }

  void recordWait(Priority priority, long nanos) {
    waits.labels(name, level(priority)).observeNanos(nanos, SAMPLE_INTERVAL);
  }

  void recordExecution(Priority priority, long nanos) {
    executions.labels(name, level(priority)).observeNanos(nanos, SAMPLE_INTERVAL);
  }

  private static String level(Priority priority) {
    return switch (priority) {
      case HIGH -> "high";
      case NORMAL -> "medium";
      case LOW -> "low";
    };
  }

  void recordRun(long totalNanos, long lastSliceNanos) {
    runs.observeNanos(totalNanos, SAMPLE_INTERVAL);
    slices.observeNanos(lastSliceNanos, SAMPLE_INTERVAL);
  }
}
