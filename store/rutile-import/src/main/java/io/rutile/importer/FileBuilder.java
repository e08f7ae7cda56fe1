package io.rutile.importer;

import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstReader;
import io.rutile.engine.api.SstWriter;
import io.rutile.proto.importsstpb.SSTMeta;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * One file that is being made out of pairs in ascending order. It has its name, and is durable,
 * once {@link #finish} has read it back; without that {@link #close} leaves nothing. Owned by one
 * thread at a time.
 */
final class FileBuilder implements AutoCloseable {
  private final KvEngine engine;
  private final ImportFolder folder;
  private final SSTMeta meta;
  private final Path path;
  private final SstWriter writer;
  private long entries;
  private long bytes;

  /**
   * @param meta what the file is called by; its family counts
   */
  FileBuilder(KvEngine engine, ImportFolder folder, SSTMeta meta) {
    this.engine = engine;
    this.folder = folder;
    this.meta = meta;
    this.path = folder.unfinished();
    folder.file(meta);
    this.writer = engine.newSstWriter(ImportFolder.family(meta), path);
  }

  void put(byte[] dataKey, byte[] value) {
    try {
      writer.put(dataKey, value);
    } catch (EngineException e) {
      throw translated(e);
    }
    entries++;
    bytes += dataKey.length + value.length;
  }

  /** Of deletions alone no file is made. */
  void delete(byte[] dataKey) {
    try {
      writer.delete(dataKey);
    } catch (EngineException e) {
      throw translated(e);
    }
    bytes += dataKey.length;
  }

  /** Clients look for these words. */
  private static RuntimeException translated(EngineException e) {
    return e.kind() == EngineException.Kind.INVALID_ARGUMENT
        ? ImportException.engine("Keys must be added in strict ascending order.")
        : e;
  }

  /** The file's description with its size; null when nothing was put. */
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
