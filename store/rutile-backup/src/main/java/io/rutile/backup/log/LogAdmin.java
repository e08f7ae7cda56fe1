package io.rutile.backup.log;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/** Starts, inspects and stops log backup tasks on behalf of a tool. Blocks. Stateless. */
public final class LogAdmin {
  private static final String TASK_NAME = "rutile";

  /**
   * TTL of the initial service safe point. Limits how long GC is blocked if the tool dies before
   * creating the task.
   */
  private static final Duration STARTUP_TTL = Duration.ofMinutes(10);

  private final LogTasks tasks;
  private final LogCluster cluster;
  private final StorageOpener storages;

  public LogAdmin(LogMetaStore metaStore, LogCluster cluster, StorageOpener storages) {
    this.tasks = new LogTasks(metaStore);
    this.cluster = cluster;
    this.storages = storages;
  }

  /**
   * Starts a log backup of all keys. The service safe point is set before the task is created, so
   * GC cannot overtake a slow first flush.
   *
   * @param cipher the cipher; if it has no key, the log is not encrypted
   * @return the timestamp after which changes are logged
   */
  public long start(long clusterId, StorageBackend backend, CipherInfo cipher) {
    List<LogTask> existing = tasks.all();
    if (!existing.isEmpty()) {
      throw alreadyExists(existing.getFirst().name());
    }
    StreamBackupTaskInfo info = taskInfo(backend, cluster.timestamp(), cipher);
    TaskChecks.requireRestorable(info);
    try (ObjectStorage storage = storages.create(backend)) {
      requireUnused(storage);
      if (!SafePointKeeper.hold(cluster, info, info.getStartTs(), STARTUP_TTL)) {
        throw new LogBackupException(
            LogBackupException.Kind.GC_PASSED_CHECKPOINT,
            "cannot start log backup: the GC safe point is ahead of the current timestamp");
      }
      try {
        initialize(storage, clusterId, info.getStartTs());
      } catch (RuntimeException e) {
        SafePointKeeper.release(cluster, info);
        throw e;
      }
    }
    tasks.create(info);
    if (tasks.all().stream().noneMatch(task -> task.info().equals(info))) {
      SafePointKeeper.release(cluster, info);
      throw alreadyExists(TASK_NAME);
    }
    SafePointKeeper.hold(cluster, info, info.getStartTs(), SafePointKeeper.TTL);
    return info.getStartTs();
  }

  private static LogBackupException alreadyExists(String name) {
    return new LogBackupException(
        LogBackupException.Kind.IN_USE, "a log backup task already exists: " + name);
  }

  private static StreamBackupTaskInfo taskInfo(
      StorageBackend backend, long startTs, CipherInfo cipher) {
    StreamBackupTaskInfo.Builder task =
        StreamBackupTaskInfo.newBuilder()
            .setName(TASK_NAME)
            .setStorage(backend)
            .setStartTs(startTs)
            .setEndTs(Long.MAX_VALUE)
            .addTableFilter("*.*")
            .setCompressionType(CompressionType.ZSTD);
    if (!cipher.getCipherKey().isEmpty()) {
      task.getSecurityConfigBuilder().setPlaintextDataKey(cipher);
    }
    return task.build();
  }

  private static void requireUnused(ObjectStorage storage) {
    if (storage.exists(LogLayout.BACKUP_META)
        || storage.exists(LogLayout.LOCK)
        || !storage.list(LogLayout.METADATA).isEmpty()) {
      throw new LogBackupException(
          LogBackupException.Kind.IN_USE,
          "the storage already contains a backup; use a separate location for the log backup");
    }
  }

  private static void initialize(ObjectStorage storage, long clusterId, long startTs) {
    storage.write(LogLayout.LOCK, "a log backup by rutile".getBytes(StandardCharsets.UTF_8));
    storage.write(
        LogLayout.BACKUP_META,
        BackupMeta.newBuilder()
            .setClusterId(clusterId)
            .setStartVersion(startTs)
            .build()
            .toByteArray());
  }

  /** Returns all tasks. There is normally at most one. */
  public List<LogTask> status() {
    return tasks.all();
  }

  /** Removes all tasks and lets GC proceed. Their logs stay valid up to their checkpoints. */
  public void stop() {
    for (LogTask task : tasks.all()) {
      tasks.delete(task);
      SafePointKeeper.release(cluster, task.info());
    }
  }
}
