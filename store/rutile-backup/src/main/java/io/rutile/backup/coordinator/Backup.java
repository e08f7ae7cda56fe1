package io.rutile.backup.coordinator;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.gap.LogGap;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.RawRange;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A completed backup: full, incremental or raw.
 *
 * @param meta lists all data files
 * @param keyspaces the source cluster's keyspaces, if the backup records them
 * @param gaps the erasures and imports between the backup ts and the end of the export
 */
record Backup(
    StorageBackend backend, BackupMeta meta, List<KeyspaceMeta> keyspaces, List<LogGap> gaps) {
  static Backup read(StorageOpener storages, StorageBackend backend, CipherInfo cipher) {
    try (ObjectStorage storage = storages.open(backend)) {
      BackupStorage files = new BackupStorage(storage, backend, cipher);
      return new Backup(backend, files.readMeta(), files.readKeyspaces(), files.readGaps());
    }
  }

  /** Returns the backup's key range; all keys if it records none, as in BR's txn backups. */
  static KeyRange span(BackupMeta meta) {
    List<RawRange> ranges = meta.getRawRangesList();
    return ranges.isEmpty()
        ? KeyRange.ALL
        : new KeyRange(
            ranges.getFirst().getStartKey().toByteArray(),
            ranges.getLast().getEndKey().toByteArray());
  }

  KeyRange span() {
    return span(meta);
  }

  boolean isRaw() {
    return meta.getIsRawKv();
  }

  boolean isIncremental() {
    return !isRaw() && meta.getStartVersion() != 0;
  }

  long backupTs() {
    return meta.getEndVersion();
  }

  /** Returns a warning if the backup may be incomplete. */
  Optional<String> erasureWarning() {
    return gaps.stream()
        .filter(gap -> gap.kind().erasesHistory())
        .findFirst()
        .map(gap ->
            this + " may lack rows that were erased after its timestamp, by " + gap.describe());
  }

  /** Returns a warning for each way in which the backup may differ from the data at its ts. */
  List<String> warnings() {
    Stream<String> imports =
        gaps.stream()
            .filter(gap -> gap.kind().isImport())
            .limit(1)
            .map(gap -> this + " may hold part of " + gap.describe() + ", after its timestamp");
    return Stream.concat(erasureWarning().stream(), imports).toList();
  }

  List<FileGroup> groups() {
    return FileGroup.partition(span(), meta.getFilesList());
  }

  /**
   * Checks that changes from the given cluster and key range can be applied on top of this backup.
   *
   * @param changes a description of the changes, for error messages
   */
  void requireBaseOf(String changes, long clusterId, KeyRange keys) {
    if (isRaw()) {
      throw incompatible(this + " is a raw backup and cannot be the base of " + changes);
    }
    if (meta.getClusterId() != clusterId) {
      throw incompatible(
          Texts.format(
              "%s is from cluster %s, but %s is from cluster %s",
              this,
              Long.toUnsignedString(meta.getClusterId()),
              changes,
              Long.toUnsignedString(clusterId)));
    }
    if (!span().equals(keys)) {
      throw incompatible(this + " covers keys " + span() + ", but " + changes + " covers " + keys);
    }
  }

  /** Returns whether the keys of a {@link LogGap} overlap a span of transactional keys. */
  static boolean overlaps(LogGap gap, KeyRange span) {
    return gap.overlaps(KeyFormat.TXN.encode(span.start()), KeyFormat.TXN.encode(span.end()));
  }

  static BackupException incompatible(String message) {
    return new BackupException(BackupException.Kind.INCOMPATIBLE, message);
  }

  /** Omits the credentials in {@link #backend}. */
  @Override
  public String toString() {
    return "backup " + StorageUrl.describe(backend);
  }
}
