package io.rutile.backup.coordinator;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.backup.File;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The files of a backup that cover the same keys, one per column family. They are ingested
 * together.
 *
 * @param files the files; empty for a range without data
 */
record FileGroup(KeyRange span, List<File> files) {
  /**
   * Partitions the span of a backup, in key order.
   *
   * @throws BackupException if the files overlap or are outside the span
   */
  static List<FileGroup> partition(KeyRange backupSpan, List<File> files) {
    Map<byte[], List<File>> byStart = new TreeMap<>(Bytes.ORDER);
    files.forEach(file ->
        byStart
            .computeIfAbsent(file.getStartKey().toByteArray(), _ -> new ArrayList<>())
            .add(file));
    List<FileGroup> groups = new ArrayList<>();
    KeyRange remaining = backupSpan;
    for (List<File> group : byStart.values()) {
      File first = group.getFirst();
      KeyRange span =
          new KeyRange(first.getStartKey().toByteArray(), first.getEndKey().toByteArray())
              .intersection(backupSpan);
      if (remaining == null || span.isEmpty() || !span.equals(span.intersection(remaining))) {
        throw new BackupException(
            BackupException.Kind.CORRUPT,
            "backupmeta is corrupt: the key range of " + first.getName() + " is out of order");
      }
      if (!Arrays.equals(span.start(), remaining.start())) {
        groups.add(new FileGroup(new KeyRange(remaining.start(), span.start()), List.of()));
      }
      groups.add(new FileGroup(span, group));
      remaining =
          Arrays.equals(span.end(), backupSpan.end())
              ? null
              : new KeyRange(span.end(), backupSpan.end());
    }
    if (remaining != null) {
      groups.add(new FileGroup(remaining, List.of()));
    }
    return groups;
  }

  Checksum checksum() {
    return Checksum.of(files);
  }
}
