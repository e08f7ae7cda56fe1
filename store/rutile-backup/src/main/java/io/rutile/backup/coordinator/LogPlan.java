package io.rutile.backup.coordinator;

import io.rutile.backup.coordinator.BackupException.Kind;
import io.rutile.backup.log.LogArchive;
import io.rutile.backup.log.LogArchive.LogFile;
import io.rutile.backup.log.LogBackupException;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.gap.LogGap;
import io.rutile.base.text.Texts;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import java.util.List;

/**
 * The log files to replay from a restored backup to the restore point.
 *
 * @param span the backup's key range; the log's changes to other keys are skipped
 * @param keyspaces the keyspaces of the backup and the log, as of the restore point
 */
record LogPlan(
    RestoreSpec.Log source,
    KeyRange span,
    long backupTs,
    long restoreTs,
    LogArchive.Window files,
    List<KeyspaceMeta> keyspaces) {

  /** Plans the replay. Throws unless the log has every change from backup ts to restore point. */
  static LogPlan of(RestoreSpec.Log source, Backup base, StorageOpener storages) {
    try (ObjectStorage storage = storages.open(source.storage())) {
      LogArchive log = LogArchive.open(storage);
      base.requireBaseOf(source.toString(), log.clusterId(), base.span());
      requireStart(source, log, base);
      long restoreTs = restoreTs(source, log, base);
      // List the files first: an import's gap reaches the log before its rows do.
      LogArchive.Window files = log.window(base.backupTs(), restoreTs);
      requireNoGap(source, log, base, restoreTs);
      return new LogPlan(
          source,
          base.span(),
          base.backupTs(),
          restoreTs,
          files,
          log.keyspaces(base.keyspaces(), base.backupTs(), restoreTs));
    } catch (CorruptionException e) {
      throw new BackupException(Kind.CORRUPT, source + ": " + e.getMessage());
    } catch (LogBackupException e) {
      Kind kind = e.kind() == LogBackupException.Kind.NO_LOG ? Kind.INVALID_ARGUMENT : Kind.CORRUPT;
      throw new BackupException(kind, source + ": " + e.getMessage());
    }
  }

  private static void requireStart(RestoreSpec.Log source, LogArchive log, Backup base) {
    long from = Math.max(log.startTs(), log.truncatedTs());
    if (from > base.backupTs()) {
      throw new BackupException(
          Kind.LOG_TRUNCATED,
          Texts.format(
              "%s %s %s, but %s was taken at %s; use a later backup",
              source,
              from == log.startTs() ? "starts at" : "is truncated until",
              Timestamps.format(from),
              base,
              Timestamps.format(base.backupTs())));
    }
  }

  private static long restoreTs(RestoreSpec.Log source, LogArchive log, Backup base) {
    long restoreTs = source.restoreTs().orElse(Math.max(log.checkpoint(), base.backupTs()));
    if (restoreTs < base.backupTs()) {
      throw Backup.incompatible(
          Texts.format(
              "--to %s is before %s, which was taken at %s",
              Timestamps.format(restoreTs), base, Timestamps.format(base.backupTs())));
    }
    if (restoreTs > log.checkpoint()) {
      throw new BackupException(
          Kind.BEYOND_CHECKPOINT,
          Texts.format(
              "%s %s, so it does not reach %s",
              source,
              log.checkpoint() == 0
                  ? "has no checkpoint yet"
                  : "is complete only up to " + Timestamps.format(log.checkpoint()),
              Timestamps.format(restoreTs)));
    }
    return restoreTs;
  }

  private static void requireNoGap(
      RestoreSpec.Log source, LogArchive log, Backup base, long restoreTs) {
    if (base.erasureWarning().orElse(null) instanceof String warning) {
      throw new BackupException(
          Kind.LOG_GAP, warning + "; use another backup, or restore it without --log");
    }
    KeyRange keys =
        new KeyRange(
            KeyFormat.TXN.encode(base.span().start()), KeyFormat.TXN.encode(base.span().end()));
    if (log.firstGap(base.backupTs(), restoreTs, keys, source.cipher()).orElse(null)
        instanceof LogGap gap) {
      throw new BackupException(
          Kind.LOG_GAP,
          Texts.format(
              "the log does not contain the data of %s; restore %s, or from a full backup taken after it",
              gap.describe(),
              gap.beginTs() > base.backupTs()
                  ? "with --to " + (gap.beginTs() - 1) + " or earlier"
                  : "without --log"));
    }
  }

  /** Returns the range of user keys that a file covers. */
  static KeyRange span(LogFile file) {
    if (file.hasRawKeys()) {
      return KeyRange.ALL;
    }
    return new KeyRange(
        userKey(file.info().getStartKey().toByteArray()),
        Bytes.next(userKey(file.info().getEndKey().toByteArray())));
  }

  static byte[] userKey(byte[] versionedKey) {
    return KeyCodec.decodeBound(KeyCodec.truncateTimestamp(versionedKey));
  }

  /** Reads every file, and returns the checksum that the cluster must have after the restore. */
  Checksum checksum(CoordinatorContext context) {
    try (ObjectStorage storage = context.storages().open(source.storage());
        ProgressListener.Phase progress =
            context.listener().begin("check log", files.values().size() + files.commits().size())) {
      LogArchive log = LogArchive.open(storage);
      LogChecksum.Reader reader =
          (file, visitor) -> {
            log.read(file, source.cipher(), visitor);
            progress.step();
          };
      return new LogChecksum(this, reader, LogChecksum.MEMORY_BYTES).compute();
    } catch (CorruptionException e) {
      throw new BackupException(Kind.CORRUPT, source + ": " + e.getMessage());
    }
  }
}
