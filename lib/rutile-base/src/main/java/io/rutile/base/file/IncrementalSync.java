package io.rutile.base.file;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Writes a large file and syncs it as it grows. One sync of hundreds of megabytes at the end would
 * fill the disk's queue, and the Raft log's syncs would wait behind it. Closing does not sync.
 *
 * <p>Owned by: one thread at a time.
 */
public final class IncrementalSync extends FilterOutputStream {
  private static final long BYTES_PER_SYNC = 2 << 20;

  private final Path file;
  private long unsyncedBytes;

  private IncrementalSync(Path file) throws IOException {
    super(Files.newOutputStream(file));
    this.file = file;
  }

  /** Creates or truncates the file. */
  public static OutputStream newOutputStream(Path file) throws IOException {
    return new IncrementalSync(file);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    out.write(bytes, offset, length);
    unsyncedBytes += length;
    if (unsyncedBytes >= BYTES_PER_SYNC) {
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        channel.force(false);
      }
      unsyncedBytes = 0;
    }
  }
}
