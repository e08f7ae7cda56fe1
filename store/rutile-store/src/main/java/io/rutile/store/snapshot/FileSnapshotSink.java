package io.rutile.store.snapshot;

import io.rutile.engine.api.DataFiles;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits an incoming snapshot stream into the files that its metadata lists, verifies them, and
 * only then delivers the snapshot. Used by one thread at a time.
 */
public final class FileSnapshotSink implements SnapshotSink {
  private final DataFiles storage;
  private final Path directory;
  private final String key;
  private final List<SnapshotFiles.CfFile> files;
  private final Runnable onComplete;
  private int fileIndex = -1;
  private long remainingBytes;
  private @Nullable OutputStream out;

  /**
   * Creates a sink.
   *
   * @param storage the file access used for writing
   * @param onComplete runs when all files are complete, verified and on disk
   */
  public FileSnapshotSink(
      DataFiles storage,
      Path directory,
      String key,
      List<SnapshotCFFile> files,
      Runnable onComplete) {
    this.storage = storage;
    this.directory = directory;
    this.key = key;
    this.files = SnapshotFiles.cfFiles(directory, SnapshotFiles.Kind.INCOMING, key, files);
    this.onComplete = onComplete;
  }

  @Override
  public void write(byte[] chunk) {
    int offset = 0;
    try {
      while (offset < chunk.length) {
        OutputStream current = current();
        int length = (int) Math.min(remainingBytes, chunk.length - offset);
        current.write(chunk, offset, length);
        offset += length;
        remainingBytes -= length;
      }
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot write snapshot " + key, e);
    }
  }

  private OutputStream current() throws IOException {
    OutputStream stream = out;
    while (stream == null || remainingBytes == 0) {
      finishFile();
      fileIndex++;
      if (fileIndex >= files.size()) {
        throw new SnapshotFiles.SnapshotException(
            "snapshot " + key + " is larger than its declared size");
      }
      remainingBytes = files.get(fileIndex).meta().getSize();
      // A leftover file may be a hard link to a live SST, which must not be truncated.
      Files.deleteIfExists(files.get(fileIndex).path());
      stream = storage.write(files.get(fileIndex).path());
      out = stream;
    }
    return stream;
  }

  private void finishFile() throws IOException {
    OutputStream stream = out;
    if (stream != null) {
      stream.close();
      out = null;
      try (FileChannel channel =
          FileChannel.open(files.get(fileIndex).path(), StandardOpenOption.WRITE)) {
        channel.force(true);
      }
    }
  }

  @Override
  public void complete() {
    try {
      finishFile();
      if (remainingBytes != 0 || fileIndex < files.size() - 1) {
        throw new SnapshotFiles.SnapshotException("snapshot " + key + " is truncated");
      }
      for (SnapshotFiles.CfFile file : files) {
        SnapshotFiles.verify(storage, file.path(), file.meta());
      }
      SnapshotFiles.seal(directory, key, files);
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot write snapshot " + key, e);
    }
    onComplete.run();
  }

  @Override
  public void abort() {
    try {
      finishFile();
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot close snapshot " + key, e);
    } finally {
      SnapshotFiles.delete(directory, SnapshotFiles.Kind.INCOMING, key);
    }
  }
}
