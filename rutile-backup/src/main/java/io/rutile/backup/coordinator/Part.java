package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.proto.backup.File;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/**
 * The files of a backup that have the same range, which regions take in together. Keys are as
 * clients know them; an empty end means no bound.
 */
public record Part(ByteString start, ByteString end, List<File> files) {
  /** All parts in the order of their keys. */
  public static Collection<Part> of(List<File> files) {
    TreeMap<byte[], Part> parts = new TreeMap<>(Bytes.ORDER);
    for (File file : files) {
      parts
          .computeIfAbsent(
              file.getStartKey().toByteArray(),
              start -> new Part(file.getStartKey(), file.getEndKey(), new ArrayList<>()))
          .files()
          .add(file);
    }
    return parts.values();
  }
}
