package io.rutile.backup.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.gap.LogGap;
import io.rutile.engine.api.Cf;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.FileType;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.KVMeta;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.txn.record.WriteCodec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a log backup in external storage, for a restore. Its bounds are those at the time it was
 * opened; the task may still be writing. Methods fail with {@link LogBackupException} or with the
 * storage's exception. The caller keeps the storage open. Immutable.
 */
public final class LogArchive {
  /** A data file, which is a byte range of an object. */
  public record LogFile(String object, DataFileInfo info) {
    boolean isWriteCf() {
      return info.getCf().equals(Cf.WRITE.wireName());
    }

    boolean overlaps(long fromTs, long toTs) {
      return FlushName.overlaps(info.getMinTs(), info.getMaxTs(), fromTs, toTs);
    }

    /** Whether TiKV has logged raw keys of API V1 in it, which are not encoded. */
    public boolean hasRawKeys() {
      return info.getMaxTs() < 0;
    }

    /** Returns the range of the file's keys, which are encoded and end with a timestamp. */
    KeyRange keys() {
      return new KeyRange(
          info.getStartKey().toByteArray(), Bytes.next(info.getEndKey().toByteArray()));
    }

    /** Describes the file for an apply request. The caller adds the key range and timestamps. */
    public KVMeta.Builder toMeta() {
      KVMeta.Builder meta =
          KVMeta.newBuilder()
              .setName(object)
              .setRangeOffset(info.getRangeOffset())
              .setRangeLength(info.getRangeLength())
              .setLength(info.getLength())
              .setSha256(info.getSha256())
              .setCompressionType(info.getCompressionType())
              .setCf(info.getCf())
              .setIsDelete(info.getType() == FileType.Delete);
      return info.hasFileEncryptionInfo()
          ? meta.setFileEncryptionInfo(info.getFileEncryptionInfo())
          : meta;
    }
  }

  /**
   * The files that restore the changes between two timestamps.
   *
   * @param valuesFromTs the oldest start ts of the commits; values are needed from this timestamp
   *     on
   * @param values the files of the default CF, to be applied first
   * @param commits the files of the write CF
   */
  public record Window(long valuesFromTs, List<LogFile> values, List<LogFile> commits) {}

  private final ObjectStorage storage;
  private final BackupMeta meta;
  private final long truncatedTs;
  private final long checkpoint;

  private LogArchive(ObjectStorage storage, BackupMeta meta) {
    this.storage = storage;
    this.meta = meta;
    this.truncatedTs = LogLayout.truncatedTs(storage);
    this.checkpoint = LogLayout.checkpoint(storage);
  }

  public static LogArchive open(ObjectStorage storage) {
    if (!storage.exists(LogLayout.BACKUP_META)) {
      throw new LogBackupException(
          LogBackupException.Kind.NO_LOG, "the storage holds no log backup");
    }
    BackupMeta meta;
    try {
      meta = BackupMeta.parseFrom(storage.read(LogLayout.BACKUP_META));
    } catch (InvalidProtocolBufferException e) {
      throw new LogBackupException(
          LogBackupException.Kind.NO_LOG,
          "the storage holds no log backup: its backupmeta is encrypted or corrupt");
    }
    if (meta.getEndVersion() != 0 || meta.getIsRawKv() || meta.getStartVersion() == 0) {
      throw new LogBackupException(
          LogBackupException.Kind.NO_LOG, "the storage holds a snapshot backup, not a log backup");
    }
    return new LogArchive(storage, meta);
  }

  /** Returns the ID of the source cluster. */
  public long clusterId() {
    return meta.getClusterId();
  }

  /** Returns the start ts. The log has the changes after it, unless it was truncated. */
  public long startTs() {
    return meta.getStartVersion();
  }

  /**
   * Returns the timestamp up to which changes may have been deleted, or 0 if the log was never
   * truncated.
   */
  public long truncatedTs() {
    return truncatedTs;
  }

  /** Returns the timestamp up to which the log is complete; 0 if it has no checkpoint yet. */
  public long checkpoint() {
    return checkpoint;
  }

  /**
   * Returns the gaps (writes that bypassed the log) whose data may be missing from a backup at
   * {@code fromTs} but present in the cluster at {@code toTs}, oldest first.
   */
  public List<LogGap> gaps(long fromTs, long toTs) {
    Map<Long, GapRecord> records = new TreeMap<>();
    for (String file : storage.list(LogLayout.GAPS)) {
      for (GapRecord record : GapRecord.decode(storage.read(file), file)) {
        records.merge(record.id(), record, GapRecord::merge);
      }
    }
    return records.values().stream()
        .map(GapRecord::gap)
        .filter(gap -> gap.endTs() > fromTs && gap.beginTs() <= toTs)
        .sorted(Comparator.comparingLong(LogGap::beginTs))
        .toList();
  }

  /**
   * Returns the first gap in a range of encoded keys that a restore from {@code fromTs} to {@code
   * toTs} would cross.
   *
   * <p>Imported versions are older than the import's gap, and the log does contain them for regions
   * that were scanned after the import. So the gap of an import is extended back to the oldest such
   * version. Otherwise a restore to just before the gap would return part of the import. The rows
   * of a restored backup look like any other commit, so every version counts that is in the
   * import's range and was flushed after the import began.
   *
   * @param key the encryption key of the log, if the log is encrypted
   */
  public Optional<LogGap> firstGap(long fromTs, long toTs, KeyRange keys, CipherInfo key) {
    List<LogGap> later = new ArrayList<>();
    for (LogGap gap : gaps(fromTs, Long.MAX_VALUE)) {
      if (gap.overlaps(keys.start(), keys.end())) {
        later.add(gap);
      }
    }
    Optional<LogGap> crossed = later.stream().findFirst().filter(gap -> gap.beginTs() <= toTs);
    long untilTs = crossed.map(gap -> gap.beginTs() - 1).orElse(toTs);
    List<LogGap> imports = later.stream().filter(gap -> gap.kind().isImport()).toList();
    return widenImportGap(imports, fromTs, untilTs, keys, key).or(() -> crossed);
  }

  /**
   * Returns the import with the oldest version in (fromTs, toTs], extended back to that version.
   *
   * @param imports the gaps of imports, oldest first
   */
  private Optional<LogGap> widenImportGap(
      List<LogGap> imports, long fromTs, long toTs, KeyRange keys, CipherInfo key) {
    if (imports.isEmpty()) {
      return Optional.empty();
    }
    FlushIndex index = new FlushIndex(storage, truncatedTs);
    AtomicReference<@Nullable LogGap> oldest = new AtomicReference<>();
    for (String path : index.paths()) {
      long flushTs = FlushName.parse(path).map(FlushName::flushTs).orElse(Long.MAX_VALUE);
      if (flushTs < imports.getFirst().beginTs() || !FlushName.mayOverlap(path, fromTs, toTs)) {
        continue;
      }
      for (LogFile file : select(index.read(path), true, fromTs + 1, toTs)) {
        KeyRange restored = file.keys().intersection(keys);
        List<LogGap> candidates =
            imports.stream()
                .takeWhile(gap -> gap.beginTs() <= flushTs)
                .filter(gap -> gap.range().overlaps(restored))
                .toList();
        if (!candidates.isEmpty() && file.info().getType() == FileType.Put) {
          requireObjects(List.of(file));
          read(
              file,
              key,
              event -> {
                long commitTs = KeyCodec.timestamp(event.key());
                long untilTs = oldest.get() instanceof LogGap found ? found.beginTs() - 1 : toTs;
                if (commitTs > fromTs && commitTs <= untilTs && isChangeIn(restored, event)) {
                  candidates.stream()
                      .filter(gap -> isChangeIn(gap.range(), event))
                      .findFirst()
                      .map(gap -> new LogGap(gap.kind(), commitTs, gap.endTs(), gap.range()))
                      .ifPresent(oldest::set);
                }
              });
        }
      }
    }
    return Optional.ofNullable(oldest.get());
  }

  private static boolean isChangeIn(KeyRange range, LogEvent commit) {
    return Bytes.inRange(commit.key(), range.start(), range.end())
        && WriteCodec.decode(commit.value()).type().changesValue();
  }

  /**
   * Returns the keyspaces as of {@code toTs}, given the keyspaces of a backup at {@code fromTs}. A
   * keyspace reaches the log some time after its creation, so the result may include keyspaces
   * created slightly after {@code toTs}.
   */
  public List<KeyspaceMeta> keyspaces(List<KeyspaceMeta> backupKeyspaces, long fromTs, long toTs) {
    NavigableSet<String> files = new TreeSet<>(storage.list(LogLayout.KEYSPACES));
    String latestFile = files.floor(LogLayout.keyspaceFile(toTs));
    boolean isNewer =
        latestFile != null && latestFile.compareTo(LogLayout.keyspaceFile(fromTs)) > 0;
    Map<Integer, KeyspaceMeta> byId = new TreeMap<>();
    // The first list that has a keyspace determines its state and config.
    Stream.of(
            isNewer ? readKeyspaces(latestFile) : backupKeyspaces,
            isNewer ? backupKeyspaces : readKeyspaces(latestFile),
            readKeyspaces(files.higher(LogLayout.keyspaceFile(toTs))))
        .flatMap(List::stream)
        .forEach(keyspace -> byId.putIfAbsent(keyspace.getId(), keyspace));
    return List.copyOf(byId.values());
  }

  private List<KeyspaceMeta> readKeyspaces(@Nullable String file) {
    return file == null
        ? List.of()
        : KeyspaceFile.decode(storage.read(file))
            .orElseThrow(() ->
                new LogBackupException(LogBackupException.Kind.CORRUPT, file + " is corrupt"));
  }

  /**
   * Returns the files for the commits in (fromTs, toTs]. Fails if a file is missing or truncated.
   */
  public Window window(long fromTs, long toTs) {
    FlushIndex index = new FlushIndex(storage, truncatedTs);
    List<LogFile> files = new ArrayList<>();
    index.paths().stream()
        .filter(path -> FlushName.mayOverlap(path, fromTs, toTs))
        .forEach(path -> files.addAll(index.read(path)));
    List<LogFile> commits = select(files, true, fromTs + 1, toTs);
    long valuesFromTs =
        commits.stream()
            .mapToLong(file -> file.info().getMinBeginTsInDefaultCf())
            .reduce(fromTs, Math::min);
    index.paths().stream()
        .filter(path -> !FlushName.mayOverlap(path, fromTs, toTs))
        .filter(path -> FlushName.mayOverlap(path, valuesFromTs, toTs))
        .forEach(path -> files.addAll(index.read(path)));
    List<LogFile> values = select(files, false, valuesFromTs, toTs);
    index.requireComplete(valuesFromTs, toTs);
    requireObjects(Stream.concat(values.stream(), commits.stream()).toList());
    return new Window(valuesFromTs, values, commits);
  }

  /**
   * Streams the events of a file, once it has passed its checksums. The same change may be in
   * several files.
   *
   * @param key the encryption key of the log, if the log is encrypted
   */
  public void read(LogFile file, CipherInfo key, Consumer<LogEvent> visitor) {
    ApplyRequest keys = ApplyRequest.newBuilder().setCipherInfo(key).build();
    new LogFileReader(storage, file.toMeta().build(), keys, new SealedKeys()).forEach(visitor);
  }

  private static List<LogFile> select(
      List<LogFile> files, boolean commits, long minTs, long maxTs) {
    return files.stream()
        .filter(file -> file.isWriteCf() == commits)
        .filter(file -> file.overlaps(minTs, maxTs))
        .toList();
  }

  private void requireObjects(List<LogFile> files) {
    SortedMap<String, Long> sizes = new TreeMap<>();
    for (LogFile file : files) {
      sizes.merge(
          file.object(), file.info().getRangeOffset() + file.info().getRangeLength(), Math::max);
    }
    sizes.forEach((object, size) -> {
      if (!storage.exists(object)) {
        throw new LogBackupException(
            LogBackupException.Kind.CORRUPT, "the log is incomplete: " + object + " is missing");
      }
      if (storage.size(object) < size) {
        throw new LogBackupException(
            LogBackupException.Kind.CORRUPT, object + " is corrupt: it is too short");
      }
    });
  }
}
