package io.rutile.backup.log;

import io.rutile.backup.log.LogArchive.LogFile;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.text.Texts;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Deletes the part of a log backup that is needed only by restores from backups older than a given
 * timestamp.
 *
 * <p>The truncation point is written first, so that restores from older backups are refused before
 * any file is missing. If a run is interrupted, the next run completes it. The task may keep
 * running. Used once, by one thread.
 */
public final class LogTruncation {
  /** The longest that TiDB keeps a pipelined transaction alive. */
  private static final long PIPELINED_LIFETIME =
      TimeStamp.compose(Duration.ofDays(1).toMillis(), 0);

  /**
   * @param truncatedTs the effective truncation point, which an earlier run may have set higher
   * @param dataObjects the number of data objects deleted
   */
  public record Result(long truncatedTs, long dataObjects) {}

  private final ObjectStorage storage;
  private final long checkpoint;
  private final FlushIndex index;
  private final Set<Long> keptFlushes = new HashSet<>();
  private long deletedObjects;

  private LogTruncation(ObjectStorage storage, LogArchive log) {
    this.storage = storage;
    this.checkpoint = log.checkpoint();
    this.index = new FlushIndex(storage, log.truncatedTs());
  }

  /** Truncates the log, keeping what restores from backups at or after {@code untilTs} need. */
  public static Result run(ObjectStorage storage, long untilTs) {
    LogArchive log = LogArchive.open(storage);
    if (Long.compareUnsigned(untilTs, log.checkpoint()) > 0) {
      throw new LogBackupException(
          LogBackupException.Kind.BEYOND_CHECKPOINT,
          Texts.format(
              "cannot truncate until %s: the log is complete only up to %d",
              Long.toUnsignedString(untilTs), log.checkpoint()));
    }
    LogTruncation truncation = new LogTruncation(storage, log);
    long keepFromTs = truncation.oldestNeededTs(untilTs);
    if (untilTs > log.truncatedTs()) {
      LogLayout.setTruncatedTs(storage, untilTs);
    }
    truncation.deleteFlushes(keepFromTs);
    truncation.deleteOrphans(keepFromTs);
    truncation.deleteGaps(untilTs);
    truncation.deleteKeyspaces(untilTs);
    LogLayout.deleteCheckpointsBefore(storage, untilTs);
    return new Result(Math.max(untilTs, log.truncatedTs()), truncation.deletedObjects);
  }

  /**
   * Returns the oldest timestamp to keep. Commits after the truncation point need values that were
   * prewritten before it.
   */
  private long oldestNeededTs(long untilTs) {
    index.requireComplete(untilTs, checkpoint);
    return index.paths().stream()
        .filter(path -> FlushName.mayOverlap(path, untilTs, Long.MAX_VALUE))
        .flatMap(path -> index.read(path).stream())
        .filter(file -> file.isWriteCf() && file.overlaps(untilTs, Long.MAX_VALUE))
        .mapToLong(file -> file.info().getMinBeginTsInDefaultCf())
        .reduce(untilTs, Math::min);
  }

  private void deleteFlushes(long keepFromTs) {
    for (String path : index.paths()) {
      Optional<FlushName> name = FlushName.parse(path);
      if (name.isPresent() && name.get().maxTs() >= keepFromTs) {
        keptFlushes.add(name.get().flushTs());
        continue;
      }
      List<LogFile> files = index.read(path);
      if (files.stream().anyMatch(file -> isNeeded(path, file, keepFromTs))) {
        name.ifPresent(kept -> keptFlushes.add(kept.flushTs()));
        continue;
      }
      // Deleting in this order ensures that nothing refers to a deleted file.
      FlushReceipt receipt = index.receipts().get(path);
      if (receipt != null) {
        storage.delete(receipt.path());
      }
      storage.delete(path);
      files.stream().map(LogFile::object).distinct().forEach(this::deleteData);
    }
  }

  /**
   * Returns whether a file must be kept. Values are also needed while their transactions may still
   * commit. The checkpoint cannot pass an ordinary lock, so ordinary transactions have ended once
   * the checkpoint has passed the flush. However, the checkpoint can pass the lock of a pipelined
   * transaction, and earlier releases logged such a transaction's values before its commit.
   */
  private boolean isNeeded(String path, LogFile file, long keepFromTs) {
    if (file.overlaps(keepFromTs, Long.MAX_VALUE)) {
      return true;
    }
    FlushReceipt receipt = index.receipts().get(path);
    long openUntilTs =
        FlushName.parse(path).map(FlushName::flushTs).orElse(file.info().getMaxTs())
            + (receipt != null && receipt.pipelined() ? PIPELINED_LIFETIME : 0);
    return !file.isWriteCf() && openUntilTs > checkpoint;
  }

  /** Deletes files left behind by failed flushes, interrupted truncations and BR's truncation. */
  private void deleteOrphans(long keepFromTs) {
    for (String object : storage.list(LogLayout.DATA)) {
      long flushTs = LogLayout.parseFlushTs(object).orElse(Long.MAX_VALUE);
      if (flushTs < keepFromTs && !keptFlushes.contains(flushTs)) {
        deleteData(object);
      }
    }
    index
        .receipts()
        .forEach((path, receipt) -> {
          if (!index.paths().contains(path)
              && !FlushName.mayOverlap(path, keepFromTs, Long.MAX_VALUE)) {
            storage.delete(receipt.path());
          }
        });
  }

  private void deleteGaps(long untilTs) {
    for (String file : storage.list(LogLayout.GAPS)) {
      if (GapRecord.decode(storage.read(file), file).stream()
          .allMatch(record -> record.latestEndTs() <= untilTs)) {
        storage.delete(file);
      }
    }
  }

  /** Keeps the last keyspace file before the truncation point, since it is still current then. */
  private void deleteKeyspaces(long untilTs) {
    new TreeSet<>(storage.list(LogLayout.KEYSPACES))
        .headSet(LogLayout.keyspaceFile(untilTs)).reversed().stream()
            .skip(1)
            .forEach(storage::delete);
  }

  private void deleteData(String object) {
    storage.delete(object);
    deletedObjects++;
  }
}
