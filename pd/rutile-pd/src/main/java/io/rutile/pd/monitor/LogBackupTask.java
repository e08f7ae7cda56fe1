package io.rutile.pd.monitor;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.gap.LogTaskKeys;
import io.rutile.base.text.Texts;
import io.rutile.meta.MetaKv;
import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;

/**
 * The state of a log backup task, from the keys that stores and BR keep in PD. Only the start ts is
 * taken from the task's definition, which also holds credentials.
 *
 * @param checkpointMillis the latest restorable time, or 0 before the first checkpoint
 */
public record LogBackupTask(
    String name, boolean paused, long startMillis, long checkpointMillis, List<StoreError> errors) {
  private static final String LAGGING = "KV:LogBackup:Lagging";
  private static final String GC_PASSED = "KV:LogBackup:GcPassedCheckpoint";
  private static final int MAX_DETAILS = 5;
  private static final int MAX_DETAIL_CHARS = 500;

  public record StoreError(long storeId, String code, String message) {}

  public static List<LogBackupTask> readAll(MetaKv meta) {
    return meta.scanPrefix(LogTaskKeys.TASKS).stream().map(info -> read(meta, info)).toList();
  }

  private static LogBackupTask read(MetaKv meta, KeyValue info) {
    LogTaskKeys keys = LogTaskKeys.ofInfoKey(info.getKey().toStringUtf8());
    long checkpointMillis = TimeStamp.physicalMillis(checkpoint(meta, keys));
    boolean paused = meta.get(keys.pause()) != null;
    List<StoreError> errors =
        meta.scanPrefix(keys.lastErrorPrefix()).stream()
            .map(LogBackupTask::parseError)
            .filter(error -> paused || error.getHappenAt() > checkpointMillis)
            .map(error ->
                new StoreError(error.getStoreId(), error.getErrorCode(), error.getErrorMessage()))
            .toList();
    return new LogBackupTask(keys.name(), paused, startMillis(info), checkpointMillis, errors);
  }

  /** The global checkpoint as it was last written to external storage. */
  private static long checkpoint(MetaKv meta, LogTaskKeys keys) {
    byte[] global = meta.get(keys.globalCheckpoint());
    long stored =
        meta.scanPrefix(keys.storageCheckpointPrefix()).stream()
            .mapToLong(pair -> MetaKv.number(pair.getValue().toByteArray()))
            .max()
            .orElse(0);
    return global == null ? 0 : Math.min(stored, MetaKv.number(global));
  }

  /** The task's start time, or 0 if its definition is corrupt. */
  private static long startMillis(KeyValue info) {
    try {
      return TimeStamp.physicalMillis(StreamBackupTaskInfo.parseFrom(info.getValue()).getStartTs());
    } catch (InvalidProtocolBufferException e) {
      return 0;
    }
  }

  private static StreamBackupError parseError(KeyValue pair) {
    try {
      return StreamBackupError.parseFrom(pair.getValue());
    } catch (InvalidProtocolBufferException e) {
      return StreamBackupError.newBuilder()
          .setHappenAt(Long.MAX_VALUE)
          .setErrorMessage(pair.getKey().toStringUtf8() + " is corrupt")
          .build();
    }
  }

  /**
   * Returns a finding if the task is stopped, paused, failing or lagging. The lag is checked here
   * as well as on the stores, since a store that is down reports nothing.
   *
   * @param lagLimitMillis the lag to expect from regular flushes
   */
  Optional<Finding> finding(long lagLimitMillis, long nowMillis) {
    if (errors.stream().anyMatch(error -> error.code.equals(GC_PASSED))) {
      return finding(
          Severity.CRITICAL,
          "has stopped and cannot resume",
          "Run `rutile log-backup stop`, start a new task in a new location, then take a full backup.");
    }
    if (paused) {
      return finding(
          errors.isEmpty() ? Severity.WARNING : Severity.CRITICAL,
          "is paused",
          "Run `br log resume` before GC passes the checkpoint.");
    }
    if (errors.stream().anyMatch(error -> !error.code.equals(LAGGING))) {
      return finding(
          Severity.CRITICAL,
          "is failing",
          "Fix the cause; the stores keep retrying, and GC is held back until then.");
    }
    long progressMillis = Math.max(startMillis, checkpointMillis);
    if (errors.isEmpty() && (progressMillis == 0 || nowMillis - progressMillis <= lagLimitMillis)) {
      return Optional.empty();
    }
    return finding(
        Severity.WARNING,
        progressMillis == 0
            ? "is lagging"
            : "is lagging by " + FindingText.duration(nowMillis - progressMillis),
        "Bring back any store that is down, and end long transactions; `rutile log-backup status`"
            + " names the cause. GC is held back until the log catches up.");
  }

  private Optional<Finding> finding(Severity severity, String problem, String advice) {
    List<String> details =
        errors.stream()
            .limit(MAX_DETAILS)
            .map(error ->
                "Store " + error.storeId + ": " + Texts.abbreviate(error.message, MAX_DETAIL_CHARS))
            .toList();
    return Optional.of(
        Finding.of(
                Kind.LOG_BACKUP,
                severity,
                name,
                "Log backup \"" + name + "\" " + problem,
                "Writes after its checkpoint cannot be restored. " + advice)
            .withDetails(details));
  }
}
