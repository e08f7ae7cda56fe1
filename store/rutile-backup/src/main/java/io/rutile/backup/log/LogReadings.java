package io.rutile.backup.log;

import io.rutile.base.metric.Readings;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A store's log backup metrics, under TiKV's names. Thread-safe. */
final class LogReadings implements Readings {
  private static final String PREFIX = "tikv_log_backup_";

  /** TiKV's task status codes. */
  private static final int RUNNING = 0;

  private static final int PAUSED = 1;
  private static final int ERROR = 2;

  private final Supplier<@Nullable TaskContext> session;
  private final LongAdder failures = new LongAdder();
  private volatile List<LogTask> tasks = List.of();

  LogReadings(Supplier<@Nullable TaskContext> session) {
    this.session = session;
  }

  void onTasks(List<LogTask> all) {
    tasks = all;
  }

  LongAdder failures() {
    return failures;
  }

  @Override
  public void read(Sink sink) {
    TaskContext context = session.get();
    for (LogTask task : tasks) {
      int status =
          switch (task.state()) {
            case RUNNING -> context != null && context.health.isFailing() ? ERROR : RUNNING;
            case PAUSED -> PAUSED;
            case FAILED -> ERROR;
          };
      sink.put(PREFIX + "task_status", Map.of("task", task.name()), status);
    }
    List<RegionLog> logged = context == null ? List.of() : List.copyOf(context.regions.all());
    sink.put(PREFIX + "observed_region", Map.of(), logged.size());
    sink.put(
        PREFIX + "heap_memory",
        Map.of(),
        context == null ? 0 : (double) context.memory.usedBytes());
    sink.put(PREFIX + "errors", Map.of("type", "KV:BackupStream:Flush"), (double) failures.sum());
    sink.put(
        PREFIX + "pending_initial_scan",
        Map.of("stage", "queuing"),
        (double) logged.stream().filter(region -> !region.isScanned()).count());
    RegionLog slowest =
        logged.stream().min(Comparator.comparingLong(RegionLog::checkpoint)).orElse(null);
    sink.put(
        PREFIX + "store_last_checkpoint_ts",
        Map.of(),
        slowest == null ? 0 : (double) slowest.checkpoint());
    sink.put(
        PREFIX + "store_last_checkpoint_region_id",
        Map.of(),
        slowest == null ? 0 : (double) slowest.region().getId());
  }
}
