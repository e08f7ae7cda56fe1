package io.rutile.txn.gc;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;

/** GC metrics, with TiKV's names and labels. */
public final class GcMetrics {
  private static final double[] SECONDS = Histogram.exponentialBuckets(0.0005, 2.0, 20);

  private static final String MODE = "txn";

  /** The label of tasks that a safe point triggers. An alert fires after a day without any. */
  public static final String GC_TASK = "gc";

  final Gauge safePoint;
  final Gauge.Child working;
  public final Gauge.Child processed;
  public final Gauge.Child skipped;
  public final CompatCounter.Child tasks;
  public final CompatCounter.Child failures;
  public final CompatCounter.Child scannedRecords;
  public final CompatCounter.Child removedRecords;
  public final Histogram.Child regionSeconds;
  final CompatCounter.Child filterRuns;
  final CompatCounter.Child filtered;
  final CompatCounter.Child filteredLocks;
  final CompatCounter.Child reportedRows;
  final CompatCounter.Child reportedRowsHandled;
  final CompatCounter.Child reportedRowsWasted;
  public final CompatCounter.Child orphansFound;
  public final CompatCounter.Child orphansCleaned;

  private final CompatCounter tasksByKind;
  private final CompatCounter failuresByKind;
  private final Histogram secondsByKind;

  /** The counts and durations of one kind of per-region task. */
  public record Tasks(
      CompatCounter.Child started, CompatCounter.Child failures, Histogram.Child seconds) {}

  GcMetrics(MetricRegistry registry) {
    safePoint = registry.gauge("tikv_gcworker_autogc_safe_point", "Safe point used for auto GC");
    working =
        registry
            .gauge("tikv_gcworker_autogc_status", "Whether a GC round is running", "state")
            .labels("working");
    Gauge regions =
        registry.gauge(
            "tikv_gcworker_autogc_processed_regions",
            "Regions processed in the current or last GC round",
            "type");
    processed = regions.labels("scan");
    skipped = regions.labels("skip");
    tasksByKind =
        registry.counter("tikv_gcworker_gc_tasks_vec", "GC tasks started, one per region", "task");
    tasks = tasksByKind.labels(GC_TASK);
    failuresByKind =
        registry.counter("tikv_gcworker_gc_task_fail_vec", "GC tasks that failed", "task");
    failures = failuresByKind.labels(GC_TASK);
    CompatCounter records =
        registry.counter(
            "tikv_gcworker_gc_keys",
            "Write records scanned and deleted by GC",
            "key_mode",
            "cf",
            "tag");
    scannedRecords = records.labels(MODE, "write", "total");
    removedRecords = records.labels(MODE, "write", "deleted");
    secondsByKind =
        registry.histogram(
            "tikv_gcworker_gc_task_duration_vec", "Duration of GC for one region", SECONDS, "task");
    regionSeconds = secondsByKind.labels(GC_TASK);
    filterRuns =
        txnCounter(
            registry,
            "tikv_gc_compaction_filter_perform",
            "Compactions that ran the GC compaction filter");
    filtered =
        txnCounter(
            registry,
            "tikv_gc_compaction_filtered",
            "Versions dropped by the GC compaction filter");
    filteredLocks =
        txnCounter(
            registry,
            "tikv_gc_compaction_mvcc_rollback",
            "Lock and Rollback records dropped by the GC compaction filter");
    reportedRows =
        txnCounter(
            registry,
            "tikv_gc_compaction_filter_mvcc_deletion_met",
            "Keys that the compaction filter handed to the GC worker");
    reportedRowsHandled =
        txnCounter(
            registry,
            "tikv_gc_compaction_filter_mvcc_deletion_handled",
            "Keys from the compaction filter that were collected");
    reportedRowsWasted =
        txnCounter(
            registry,
            "tikv_gc_compaction_filter_mvcc_deletion_wasted",
            "Keys from the compaction filter that had no garbage or were deferred to a scan");
    CompatCounter orphans =
        registry.counter(
            "tikv_gc_compaction_filter_orphan_versions",
            "Values without a write record that the orphan sweep found and deleted",
            "key_mode",
            "tag");
    orphansFound = orphans.labels(MODE, "generated");
    orphansCleaned = orphans.labels(MODE, "cleaned");
  }

  public Tasks tasksOf(String kind) {
    return new Tasks(
        tasksByKind.labels(kind), failuresByKind.labels(kind), secondsByKind.labels(kind));
  }

  private static CompatCounter.Child txnCounter(MetricRegistry registry, String name, String help) {
    return registry.counter(name, help, "key_mode").labels(MODE);
  }
}
