package io.rutile.importer;

import com.google.protobuf.ByteString;
import io.rutile.engine.api.DataFiles;
import io.rutile.proto.importsstpb.SSTMeta;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32;

/**
 * Receives a prebuilt SST file. It is published once its checksum is verified; otherwise {@link
 * #close} deletes it. Owned by one thread at a time.
 */
public final class Upload implements AutoCloseable {
  private final ImportFolder folder;
  private final SSTMeta meta;
  private final Path path;
  private final OutputStream out;
  private final CRC32 crc = new CRC32();

  /** {@code files} writes the file in the engine's on-disk form. */
  Upload(DataFiles files, ImportFolder folder, SSTMeta meta) {
    if (folder.has(meta)) {
      throw ImportException.fileExists(folder.file(meta).getFileName().toString());
    }
    this.folder = folder;
    this.meta = meta;
    this.path = folder.newTempFile();
    try {
      this.out = files.write(path);
    } catch (IOException e) {
      throw ImportException.io("failed to write " + path, e);
    }
  }

  public void write(ByteString chunk) {
    if (chunk.isEmpty()) {
      throw ImportException.invalidChunk();
    }
    for (ByteBuffer part : chunk.asReadOnlyByteBufferList()) {
      crc.update(part);
    }
    try {
      chunk.writeTo(out);
    } catch (IOException e) {
      throw ImportException.io("failed to write " + path, e);
    }
  }

  public void finish() {
    if ((int) crc.getValue() != meta.getCrc32()) {
      throw ImportException.fileCorrupted(
          "crc32 " + crc.getValue() + ", expect " + Integer.toUnsignedString(meta.getCrc32()));
    }
    try {
      out.close();
    } catch (IOException e) {
      throw ImportException.io("failed to write " + path, e);
    }
    ImportFolder.sync(path);
    folder.publish(path, meta);
  }

  @Override
  public void close() {
    try {
      out.close();
    } catch (IOException e) {
      throw ImportException.io("failed to close " + path, e);
    } finally {
      ImportFolder.delete(path);
    }
  }
}
