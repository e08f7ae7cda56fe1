package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.backup.export.ScanMode;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.BackupRange;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.File;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Inspects a backup's key range in the cluster, using the {@link ScanMode}s that write no files.
 * Immutable.
 */
final class RangeInspector {
  private final ClusterClient cluster;
  private final CoordinatorContext context;

  /** A file group whose checksum in the cluster differs from its checksum in the backup. */
  record Difference(FileGroup group, Checksum found) {
    boolean lacksKeys() {
      return found.keys() < group.checksum().keys();
    }

    @Override
    public String toString() {
      return "keys " + group.span() + ": expected " + group.checksum() + ", found " + found;
    }
  }

  RangeInspector(ClusterClient cluster, CoordinatorContext context) {
    this.cluster = cluster;
    this.context = context;
  }

  /**
   * Returns the CF and key of the first lock, raw entry, or version newer than {@code afterTs} in
   * the span.
   */
  Optional<File> firstEntry(Backup backup, KeyRange span, long afterTs) {
    // Stores without the probe mode run a backup instead, which includes deletes only if it is
    // incremental.
    BackupRequest request =
        request(ScanMode.PROBE, backup, Math.max(afterTs, 1), cluster.timestamp());
    return scan("target check", request, List.of(span)).stream()
        .flatMap(range -> range.getFilesList().stream())
        .min(
            Comparator.comparing(
                File::getStartKey, ByteString.unsignedLexicographicalComparator()));
  }

  /** Returns the file groups whose checksum differs in the cluster, at the same timestamps. */
  List<Difference> differences(Backup backup) {
    List<FileGroup> groups = backup.groups();
    NavigableMap<byte[], Checksum> found = new TreeMap<>(Bytes.ORDER);
    groups.forEach(group -> found.put(group.span().start(), Checksum.EMPTY));
    BackupRequest request =
        request(ScanMode.CHECKSUM, backup, backup.meta().getStartVersion(), backup.backupTs());
    for (BackupRange range :
        scan("checksum", request, groups.stream().map(FileGroup::span).toList())) {
      found.merge(
          found.floorKey(range.getStartKey().toByteArray()),
          Checksum.of(range.getFilesList()),
          Checksum::plus);
    }
    return groups.stream()
        .map(
            group -> new Difference(group, Objects.requireNonNull(found.get(group.span().start()))))
        .filter(difference -> !difference.found().equals(difference.group().checksum()))
        .toList();
  }

  /**
   * Returns the checksum of each key's newest version in {@code (fromTs, toTs]}. Deletes count
   * unless {@code fromTs} is 0.
   */
  Checksum checksum(Backup backup, long fromTs, long toTs) {
    return scan(
            "checksum", request(ScanMode.CHECKSUM, backup, fromTs, toTs), List.of(backup.span()))
        .stream()
        .map(range -> Checksum.of(range.getFilesList()))
        .reduce(Checksum.EMPTY, Checksum::plus);
  }

  private BackupRequest request(ScanMode mode, Backup backup, long fromTs, long toTs) {
    BackupMeta meta = backup.meta();
    return mode.newRequest()
        .setClusterId(cluster.clusterId())
        .setStartKey(ByteString.copyFrom(backup.span().start()))
        .setEndKey(ByteString.copyFrom(backup.span().end()))
        .setStartVersion(fromTs)
        .setEndVersion(toTs)
        .setIsRawKv(backup.isRaw())
        .setCf(meta.getRawRangesCount() == 0 ? "" : meta.getRawRanges(0).getCf())
        .setDstApiVersion(meta.getApiVersion())
        .build();
  }

  private List<BackupRange> scan(String phase, BackupRequest request, List<KeyRange> spans) {
    try (ProgressListener.Phase progress = context.listener().begin(phase, spans.size())) {
      return new RangeScan(cluster, context, request, spans).run(phase, progress::step, () -> {});
    }
  }
}
