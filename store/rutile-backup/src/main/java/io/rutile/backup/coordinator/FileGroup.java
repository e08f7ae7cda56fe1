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
  static List<FileGroup> partition(KeyRange whole, List<File> files) {
    Map<byte[], List<File>> byStart = new TreeMap<>(Bytes.ORDER);
    files.forEach(file ->
        byStart
            .computeIfAbsent(file.getStartKey().toByteArray(), _ -> new ArrayList<>())
            .add(file));
    List<FileGroup> groups = new ArrayList<>();
    KeyRange rest = whole;
    for (List<File> group : byStart.values()) {
      File first = group.getFirst();
      KeyRange span =
          new KeyRange(first.getStartKey().toByteArray(), first.getEndKey().toByteArray())
              .intersection(whole);
      if (rest == null || span.isEmpty() || !span.equals(span.intersection(rest))) {
        throw new BackupException(
            BackupException.Kind.CORRUPT,
            "backupmeta is corrupt: the key range of " + first.getName() + " is out of order");
      }
      if (!Arrays.equals(span.start(), rest.start())) {
        groups.add(new FileGroup(new KeyRange(rest.start(), span.start()), List.of()));
      }
      groups.add(new FileGroup(span, group));
      rest = Arrays.equals(span.end(), whole.end()) ? null : new KeyRange(span.end(), whole.end());
    }
    if (rest != null) {
      groups.add(new FileGroup(rest, List.of()));
    }
    return groups;
  }

  Checksum checksum() {
    return Checksum.of(files);
  }
}
