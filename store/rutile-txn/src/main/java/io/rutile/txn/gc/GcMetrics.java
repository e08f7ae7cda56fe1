package io.rutile.txn.gc;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;

/** What garbage collection counts. Names and labels are TiKV's. */
public final class GcMetrics {
  private static final double[] SECONDS = Histogram.exponentialBuckets(0.0005, 2.0, 20);

  private static final String MODE = "txn";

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
    tasks =
        registry
            .counter("tikv_gcworker_gc_tasks_vec", "GC tasks started, one per region", "task")
            .labels("gc");
    failures =
        registry
            .counter("tikv_gcworker_gc_task_fail_vec", "GC tasks that failed", "task")
            .labels("gc");
    CompatCounter records =
        registry.counter(
            "tikv_gcworker_gc_keys",
            "Write records scanned and deleted by GC",
            "key_mode",
            "cf",
            "tag");
    scannedRecords = records.labels(MODE, "write", "total");
    removedRecords = records.labels(MODE, "write", "deleted");
    regionSeconds =
        registry
            .histogram(
                "tikv_gcworker_gc_task_duration_vec",
                "Duration of GC for one region",
                SECONDS,
                "task")
            .labels("gc");
    filterRuns =
        ofMode(
            registry,
            "tikv_gc_compaction_filter_perform",
            "Compactions that ran the GC compaction filter");
    filtered =
        ofMode(
            registry,
            "tikv_gc_compaction_filtered",
            "Versions dropped by the GC compaction filter");
    filteredLocks =
        ofMode(
            registry,
            "tikv_gc_compaction_mvcc_rollback",
            "Lock and Rollback records dropped by the GC compaction filter");
    reportedRows =
        ofMode(
            registry,
            "tikv_gc_compaction_filter_mvcc_deletion_met",
            "Keys that the compaction filter handed to the GC worker");
    reportedRowsHandled =
        ofMode(
            registry,
            "tikv_gc_compaction_filter_mvcc_deletion_handled",
            "Keys from the compaction filter that were collected");
    reportedRowsWasted =
        ofMode(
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

  private static CompatCounter.Child ofMode(MetricRegistry registry, String name, String help) {
    return registry.counter(name, help, "key_mode").labels(MODE);
  }
}
