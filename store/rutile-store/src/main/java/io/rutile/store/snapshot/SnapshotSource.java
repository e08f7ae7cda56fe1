package io.rutile.store.snapshot;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstWriter;
import io.rutile.proto.raftserverpb.RaftSnapshotData;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import io.rutile.proto.raftserverpb.SnapshotMeta;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Streams an outgoing snapshot's files in the order of its metadata, and deletes them on close.
 * Used by one thread.
 */
public final class SnapshotSource implements AutoCloseable {
  private final KvEngine engine;
  private final Path directory;
  private final String key;
  private final LongConsumer onRead;
  private final ArrayDeque<Path> files = new ArrayDeque<>();
  private RaftSnapshotData data;
  private @Nullable InputStream current;

  /**
   * Creates a source.
   *
   * @param engine an engine of the kind that wrote the files
   * @param onRead receives the size of each chunk
   */
  public SnapshotSource(
      KvEngine engine, Path directory, String key, RaftSnapshotData data, LongConsumer onRead) {
    this.onRead = onRead;
    this.engine = engine;
    this.directory = directory;
    this.key = key;
    this.data = data;
    for (SnapshotFiles.CfFile cfFile : cfFiles()) {
      files.add(cfFile.path());
    }
  }

  private Iterable<SnapshotFiles.CfFile> cfFiles() {
    return SnapshotFiles.cfFiles(
        directory, SnapshotFiles.Kind.OUTGOING, key, data.getMeta().getCfFilesList());
  }

  /**
   * Converts to the format of Rutile's first release, which lists only non-empty CFs and expects an
   * SST for each. Call before the first read.
   *
   * @return the new metadata
   */
  public RaftSnapshotData toLegacyFormat() {
    SnapshotMeta.Builder meta = data.getMeta().toBuilder().clearCfFiles();
    files.clear();
    long total = 0;
    for (SnapshotFiles.CfFile cfFile : cfFiles()) {
      Path file = cfFile.path();
      SnapshotCFFile fileMeta = cfFile.meta();
      if (PlainFile.isPlain(engine.files(), file)) {
        Cf cf = SnapshotFiles.cfOf(fileMeta);
        file = toSst(cf, file);
        fileMeta = SnapshotFiles.describe(engine.files(), file, cf);
      }
      files.add(file);
      meta.addCfFiles(fileMeta);
      total += fileMeta.getSize();
    }
    data = data.toBuilder().setMeta(meta).setFileSize(total).build();
    return data;
  }

  private Path toSst(Cf cf, Path plain) {
    Path sst = plain.resolveSibling(plain.getFileName() + ".first");
    try (SstWriter writer = engine.newSstWriter(cf, sst)) {
      PlainFile.read(engine.files(), plain, writer::put);
      writer.finish();
    }
    return sst;
  }

  /** The next chunk of at most {@code maxBytes} bytes, empty at the end. */
  public byte[] read(int maxBytes) {
    try {
      while (true) {
        InputStream in = current;
        if (in == null) {
          Path next = files.poll();
          if (next == null) {
            return new byte[0];
          }
          in = engine.files().read(next);
          current = in;
        }
        byte[] chunk = in.readNBytes(maxBytes);
        if (chunk.length > 0) {
          onRead.accept(chunk.length);
          return chunk;
        }
        in.close();
        current = null;
      }
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot read snapshot " + key, e);
    }
  }

  @Override
  public void close() {
    try {
      InputStream in = current;
      if (in != null) {
        in.close();
      }
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot close snapshot " + key, e);
    } finally {
      SnapshotFiles.delete(directory, SnapshotFiles.Kind.OUTGOING, key);
    }
  }
}
