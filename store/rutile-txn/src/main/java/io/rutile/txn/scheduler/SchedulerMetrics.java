package io.rutile.txn.scheduler;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.txn.mvcc.CfStatistics;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.pool.Priority;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** The scheduler's metrics by command type, with TiKV's names and labels. */
public final class SchedulerMetrics {
  private static final double[] SECONDS = Histogram.exponentialBuckets(0.00001, 2.0, 26);
  private static final double[] KEYS = Histogram.exponentialBuckets(1.0, 2.0, 21);

  private final CompatCounter stages;
  private final CompatCounter tooBusy;
  private final CompatCounter commands;
  private final Map<Priority, CompatCounter.Child> priorities = new EnumMap<>(Priority.class);
  private final Histogram durations;
  private final Histogram latchWaits;
  private final Histogram processing;
  private final Histogram keysRead;
  private final CompatCounter scanned;
  private final Histogram keysWritten;
  private final Map<String, Kind> kinds = new ConcurrentHashMap<>();

  public SchedulerMetrics(MetricRegistry registry) {
    stages =
        registry.counter(
            "tikv_scheduler_stage_total",
            "Scheduler commands that reached each stage",
            "type",
            "stage");
    tooBusy =
        registry.counter(
            "tikv_scheduler_too_busy_total",
            "Commands rejected because the scheduler was too busy",
            "type");
    CompatCounter byPriority =
        registry.counter(
            "tikv_scheduler_commands_pri_total", "Scheduler commands, by priority", "priority");
    for (Priority priority : Priority.values()) {
      priorities.put(priority, byPriority.labels(priority.name().toLowerCase(Locale.ROOT)));
    }
    commands =
        registry.counter(
            "tikv_storage_command_total", "Storage commands received, by type", "type");
    durations =
        registry.histogram(
            "tikv_scheduler_command_duration_seconds",
            "Time from the start of a scheduler command to its response",
            SECONDS,
            "type");
    latchWaits =
        registry.histogram(
            "tikv_scheduler_latch_wait_duration_seconds",
            "Time that a command waits for latches and a worker thread",
            SECONDS,
            "type");
    processing =
        registry.histogram(
            "tikv_scheduler_processing_read_duration_seconds",
            "Time that a command spends in its read phase",
            SECONDS,
            "type");
    keysRead =
        registry.histogram(
            "tikv_scheduler_kv_command_key_read", "Keys read by a command", KEYS, "type");
    scanned =
        registry.counter(
            "tikv_scheduler_kv_scan_details",
            "Read operations of scheduler commands, by column family",
            "req",
            "cf",
            "tag");
    keysWritten =
        registry.histogram(
            "tikv_scheduler_kv_command_key_write", "Keys written by a command", KEYS, "type");
  }

  public void recordRequest(String tag) {
    kind(tag).requests.increment();
  }

  public void recordRequests(String tag, int count) {
    kind(tag).requests.add(count);
  }

  void recordStarted(Priority priority) {
    Objects.requireNonNull(priorities.get(priority)).increment();
  }

  void recordTooBusy(String tag) {
    kind(tag).busy.increment();
  }

  Kind kind(String tag) {
    Kind kind = kinds.get(tag);
    return kind == null ? kinds.computeIfAbsent(tag, Kind::new) : kind;
  }

  /** The series of one kind of command. */
  final class Kind {
    private final CompatCounter.Child requests;
    private final CompatCounter.Child busy;
    private final CompatCounter.Child snapshots;
    private final CompatCounter.Child writes;
    private final CompatCounter.Child done;
    private final CompatCounter.Child snapshotFailed;
    private final CompatCounter.Child processingFailed;
    private final Histogram.Child duration;
    private final Histogram.Child latchWait;
    private final Histogram.Child process;
    private final Histogram.Child read;
    private final Scans lock;
    private final Scans write;
    private final Scans data;
    private final Histogram.Child keys;

    private Kind(String tag) {
      requests = commands.labels(tag);
      busy = tooBusy.labels(tag);
      snapshots = stages.labels(tag, "snapshot");
      writes = stages.labels(tag, "write");
      done = stages.labels(tag, "done");
      snapshotFailed = stages.labels(tag, "snapshot_err");
      processingFailed = stages.labels(tag, "prepare_write_err");
      duration = durations.labels(tag);
      latchWait = latchWaits.labels(tag);
      process = processing.labels(tag);
      read = keysRead.labels(tag);
      lock = new Scans(tag, "lock");
      write = new Scans(tag, "write");
      data = new Scans(tag, "default");
      keys = keysWritten.labels(tag);
    }

    void recordLatchWait(long nanos) {
      snapshots.increment();
      latchWait.observeNanos(nanos);
    }

    void recordProcessed(long nanos, ReadStatistics statistics) {
      process.observeNanos(nanos);
      read.observe(statistics.lock().processedKeys() + statistics.write().processedKeys());
      lock.add(statistics.lock());
      write.add(statistics.write());
      data.add(statistics.data());
    }

    void recordSnapshotFailed() {
      snapshotFailed.increment();
    }

    void recordProcessingFailed() {
      processingFailed.increment();
    }

    void recordWrite(int changes) {
      writes.increment();
      keys.observe(changes);
    }

    void recordFinished(long nanos) {
      done.increment();
      duration.observeNanos(nanos);
    }
  }

  /** The operations on one column family by one kind of command. */
  private final class Scans {
    private final CompatCounter.Child gets;
    private final CompatCounter.Child seeks;
    private final CompatCounter.Child steps;
    private final CompatCounter.Child processed;

    private Scans(String tag, String cf) {
      gets = scanned.labels(tag, cf, "get");
      seeks = scanned.labels(tag, cf, "seek");
      steps = scanned.labels(tag, cf, "next");
      processed = scanned.labels(tag, cf, "processed_keys");
    }

    void add(CfStatistics statistics) {
      if (statistics.totalOperations() > 0) {
        gets.add(statistics.gets());
        seeks.add(statistics.seeks());
        steps.add(statistics.steps());
        processed.add(statistics.processedKeys());
      }
    }
  }
}
