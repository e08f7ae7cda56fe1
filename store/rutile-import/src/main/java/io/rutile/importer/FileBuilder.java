package io.rutile.importer;

import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstReader;
import io.rutile.engine.api.SstWriter;
import io.rutile.proto.importsstpb.SSTMeta;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Builds one SST file from key-value pairs in ascending order. {@link #finish} verifies it and
 * publishes it durably; otherwise {@link #close} deletes it. Owned by one thread at a time.
 */
final class FileBuilder implements AutoCloseable {
  private final KvEngine engine;
  private final ImportFolder folder;
  private final SSTMeta meta;
  private final Path path;
  private final SstWriter writer;
  private long entries;
  private long bytes;

  /** The {@code meta} determines the file's name and CF. */
  FileBuilder(KvEngine engine, ImportFolder folder, SSTMeta meta) {
    this.engine = engine;
    this.folder = folder;
    this.meta = meta;
    this.path = folder.newTempFile();
    folder.file(meta);
    this.writer = engine.newSstWriter(ImportFolder.columnFamily(meta), path);
  }

  void put(byte[] dataKey, byte[] value) {
    try {
      writer.put(dataKey, value);
    } catch (EngineException e) {
      throw translate(e);
    }
    entries++;
    bytes += dataKey.length + value.length;
  }

  /** Adds a tombstone. {@link #finish} produces no file if there are only tombstones. */
  void delete(byte[] dataKey) {
    try {
      writer.delete(dataKey);
    } catch (EngineException e) {
      throw translate(e);
    }
    bytes += dataKey.length;
  }

  /** Converts a key order error to the text that clients match on. */
  private static RuntimeException translate(EngineException e) {
    return e.kind() == EngineException.Kind.INVALID_ARGUMENT
        ? ImportException.engine("Keys must be added in strict ascending order.")
        : e;
  }

  /** Returns the file's metadata with its size, or null if nothing was put. */
  @Nullable SSTMeta finish() {
    if (entries == 0) {
      return null;
    }
    long length = writer.finish();
    try (SstReader reader = engine.openSst(path)) {
      reader.verifyChecksum();
    }
    folder.publish(path, meta);
    return meta.toBuilder().setLength(length).setTotalKvs(entries).setTotalBytes(bytes).build();
  }

  @Override
  public void close() {
    writer.close();
    ImportFolder.delete(path);
  }
}
