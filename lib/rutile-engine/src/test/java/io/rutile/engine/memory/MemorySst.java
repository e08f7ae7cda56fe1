package io.rutile.engine.memory;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The memory engine's SST file, which is read whole. The format is a magic number, the entries and
 * a CRC32C of both. An entry is the key length, the value length (-1 for a deletion), the key and
 * the value.
 */
final class MemorySst {
  static final int MAGIC = 0x52544D53;
  static final int DELETION = -1;

  /** A key and its value, which is null for a deletion. */
  record Entry(byte[] key, byte @Nullable [] value) {}

  private final List<Entry> entries;

  private MemorySst(List<Entry> entries) {
    this.entries = entries;
  }

  List<Entry> entries() {
    return entries;
  }

  SortedTree<byte[]> applyTo(SortedTree<byte[]> tree) {
    SortedTree<byte[]> changed = tree;
    for (Entry entry : entries) {
      changed =
          entry.value == null ? changed.remove(entry.key) : changed.put(entry.key, entry.value);
    }
    return changed;
  }

  static MemorySst read(Path file) {
    byte[] bytes;
    try {
      bytes = Files.readAllBytes(file);
    } catch (NoSuchFileException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": no such SST file", e);
    } catch (IOException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": " + e.getMessage(), e);
    }
    if (bytes.length < 8 || crc(bytes, bytes.length - 4) != storedCrc(bytes)) {
      throw corrupt(file);
    }
    ByteBuffer in = ByteBuffer.wrap(bytes, 0, bytes.length - 4);
    if (in.getInt() != MAGIC) {
      throw corrupt(file);
    }
    List<Entry> entries = new ArrayList<>();
    while (in.hasRemaining()) {
      int keyBytes = in.getInt();
      int valueBytes = in.getInt();
      byte[] key = readBytes(in, keyBytes);
      entries.add(new Entry(key, valueBytes == DELETION ? null : readBytes(in, valueBytes)));
    }
    return new MemorySst(entries);
  }

  static int crc(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      throw new EngineException(EngineException.Kind.IO, file + ": " + e.getMessage(), e);
    }
  }

  private static int storedCrc(byte[] bytes) {
    return ByteBuffer.wrap(bytes).getInt(bytes.length - 4);
  }

  private static byte[] readBytes(ByteBuffer in, int length) {
    if (length == 0) {
      return Bytes.EMPTY;
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }

  private static EngineException corrupt(Path file) {
    return new EngineException(
        EngineException.Kind.CORRUPTION, file + ": not an SST file, or corrupt");
  }
}
