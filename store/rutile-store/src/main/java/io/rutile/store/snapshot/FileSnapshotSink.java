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
  private final List<SnapshotFiles.Part> files;
  private final Runnable received;
  private int at = -1;
  private long left;
  private @Nullable OutputStream out;

  /**
   * Creates a sink.
   *
   * @param storage the file access used for writing
   * @param received runs when all files are complete, verified and on disk
   */
  public FileSnapshotSink(
      DataFiles storage,
      Path directory,
      String key,
      List<SnapshotCFFile> files,
      Runnable received) {
    this.storage = storage;
    this.directory = directory;
    this.key = key;
    this.files = SnapshotFiles.parts(directory, SnapshotFiles.Kind.INCOMING, key, files);
    this.received = received;
  }

  @Override
  public void write(byte[] chunk) {
    int done = 0;
    try {
      while (done < chunk.length) {
        OutputStream current = current();
        int take = (int) Math.min(left, chunk.length - done);
        current.write(chunk, done, take);
        done += take;
        left -= take;
      }
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot write snapshot " + key, e);
    }
  }

  private OutputStream current() throws IOException {
    OutputStream open = out;
    while (open == null || left == 0) {
      finishFile();
      at++;
      if (at >= files.size()) {
        throw new SnapshotFiles.SnapshotException(
            "snapshot " + key + " is larger than its declared size");
      }
      left = files.get(at).described().getSize();
      // A leftover file may be a hard link to a live SST, which must not be truncated.
      Files.deleteIfExists(files.get(at).path());
      open = storage.write(files.get(at).path());
      out = open;
    }
    return open;
  }

  private void finishFile() throws IOException {
    OutputStream open = out;
    if (open != null) {
      open.close();
      out = null;
      try (FileChannel written = FileChannel.open(files.get(at).path(), StandardOpenOption.WRITE)) {
        written.force(true);
      }
    }
  }

  @Override
  public void complete() {
    try {
      finishFile();
      if (left != 0 || at < files.size() - 1) {
        throw new SnapshotFiles.SnapshotException("snapshot " + key + " is truncated");
      }
      for (SnapshotFiles.Part file : files) {
        SnapshotFiles.verify(storage, file.path(), file.described());
      }
      SnapshotFiles.seal(directory, key, files);
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot write snapshot " + key, e);
    }
    received.run();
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
