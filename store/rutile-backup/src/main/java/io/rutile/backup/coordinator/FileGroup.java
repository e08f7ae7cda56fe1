package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.proto.backup.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The files of a backup that cover the same keys, one per column family. They are ingested
 * together.
 *
 * @param files none for a range without data
 */
record FileGroup(KeySpan span, List<File> files) {
  /**
   * Partitions the span of a backup, in key order.
   *
   * @throws BackupException if the files overlap or lie outside the span
   */
  static List<FileGroup> partition(KeySpan whole, List<File> files) {
    Map<ByteString, List<File>> byStart = new TreeMap<>(KeySpan.ORDER);
    files.forEach(
        file -> byStart.computeIfAbsent(file.getStartKey(), _ -> new ArrayList<>()).add(file));
    List<FileGroup> groups = new ArrayList<>();
    KeySpan rest = whole;
    for (List<File> group : byStart.values()) {
      File first = group.getFirst();
      KeySpan span = new KeySpan(first.getStartKey(), first.getEndKey()).intersect(whole);
      if (rest == null || span.isEmpty() || !span.equals(span.intersect(rest))) {
        throw new BackupException(
            BackupException.Kind.CORRUPT,
            "backupmeta is corrupt: the key range of " + first.getName() + " is out of order");
      }
      if (!span.start().equals(rest.start())) {
        groups.add(new FileGroup(new KeySpan(rest.start(), span.start()), List.of()));
      }
      groups.add(new FileGroup(span, group));
      rest = span.end().equals(whole.end()) ? null : new KeySpan(span.end(), whole.end());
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
