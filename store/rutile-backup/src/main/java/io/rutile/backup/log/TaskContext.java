package io.rutile.backup.log;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** The state shared by the jobs of one {@link LogSession}. Thread-safe. */
final class TaskContext {

  final LogBackup.Dependencies deps;
  final Clock clock;
  final LogCluster cluster;
  final LogTasks tasks;
  final LogMemory memory;
  final ObservedRegions regions;
  final TaskHealth health;

  private final Supplier<LogSettings> settings;
  private volatile LogTask task;
  private volatile boolean stopped;
  private volatile boolean hasSeenLog;

  TaskContext(
      LogTask task,
      LogBackup.Dependencies deps,
      Supplier<LogSettings> settings,
      LongAdder failures) {
    this.task = task;
    this.deps = deps;
    this.settings = settings;
    this.clock = deps.clock();
    this.cluster = deps.cluster();
    this.tasks = new LogTasks(deps.metaStore());
    this.memory = new LogMemory(() -> settings.get().maxBytes());
    this.regions = new ObservedRegions(task, deps, memory);
    this.health = new TaskHealth(task, deps.storeId(), clock, failures);
  }

  LogSettings settings() {
    return settings.get();
  }

  /** Returns the task as the store last read it from PD. */
  LogTask task() {
    return task;
  }

  void update(LogTask reloaded) {
    task = reloaded;
  }

  void stop() {
    stopped = true;
    regions.clear();
  }

  boolean isStopped() {
    return stopped;
  }

  /** Returns whether a checkpoint is further behind than {@link LogSettings#lagLimit} allows. */
  boolean isLagging(long checkpoint, long nowTs) {
    return TimeStamp.physicalMillis(nowTs) - TimeStamp.physicalMillis(checkpoint)
        > settings().lagLimit().toMillis();
  }

  /**
   * Opens the task's storage. An unmounted volume leaves an empty directory behind, which must not
   * be mistaken for the log.
   */
  ObjectStorage openStorage() {
    ObjectStorage storage = deps.storages().open(task.info().getStorage());
    try {
      if (storage.exists(LogLayout.BACKUP_META)) {
        hasSeenLog = true;
      } else if (hasSeenLog) {
        throw new LogBackupException(
            LogBackupException.Kind.NO_LOG,
            "the log has disappeared from its storage; check that the volume is still mounted");
      }
      return storage;
    } catch (RuntimeException e) {
      storage.close();
      throw e;
    }
  }
}
