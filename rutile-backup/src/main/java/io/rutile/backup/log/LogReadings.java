package io.rutile.backup.log;

import io.rutile.base.metric.Readings;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * How a store's log backup fares, under TiKV's names. The log's thread tells it of tasks and
 * failures; any thread may read.
 */
final class LogReadings implements Readings {
  private static final String PREFIX = "tikv_log_backup_";

  /** TiKV's numbers. */
  private static final int RUNNING = 0;

  private static final int PAUSED = 1;
  private static final int FAILING = 2;

  private final Collection<RegionLog> regions;
  private final LongSupplier heldBytes;
  private final LongAdder failures = new LongAdder();
  private volatile List<LogTasks.Task> tasks = List.of();
  private volatile boolean failing;

  /**
   * @param regions a live view of those that are logged
   */
  LogReadings(Collection<RegionLog> regions, LongSupplier heldBytes) {
    this.regions = regions;
    this.heldBytes = heldBytes;
  }

  void onTasks(List<LogTasks.Task> all) {
    tasks = all;
  }

  void onTurn(boolean failed) {
    failing = failed;
    failures.add(failed ? 1 : 0);
  }

  @Override
  public void read(Sink sink) {
    for (LogTasks.Task task : tasks) {
      int status = task.paused() ? PAUSED : failing ? FAILING : RUNNING;
      sink.put(PREFIX + "task_status", Map.of("task", task.name()), status);
    }
    List<RegionLog> logged = List.copyOf(regions);
    sink.put(PREFIX + "observed_region", Map.of(), logged.size());
    sink.put(PREFIX + "heap_memory", Map.of(), (double) heldBytes.getAsLong());
    sink.put(PREFIX + "errors", Map.of("type", "KV:BackupStream:Flush"), (double) failures.sum());
    sink.put(
        PREFIX + "pending_initial_scan",
        Map.of("stage", "queuing"),
        (double) logged.stream().filter(region -> !region.isScanned()).count());
    RegionLog last =
        logged.stream().min(Comparator.comparingLong(RegionLog::checkpoint)).orElse(null);
    sink.put(
        PREFIX + "store_last_checkpoint_ts",
        Map.of(),
        last == null ? 0 : (double) last.checkpoint());
    sink.put(
        PREFIX + "store_last_checkpoint_region_id",
        Map.of(),
        last == null ? 0 : (double) last.region().getId());
  }
}
