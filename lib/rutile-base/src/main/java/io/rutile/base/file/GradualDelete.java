package io.rutile.base.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Deletes a large file a megabyte at a time. On a file system mounted with {@code discard},
 * unlinking it at once stalls every fsync on the disk for about a millisecond per megabyte.
 */
public final class GradualDelete {
  private static final long CHUNK_BYTES = 1 << 20;

  private GradualDelete() {}

  /** Deletes the file if it exists. Nothing may have it open; other hard links keep their data. */
  public static void delete(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      boolean lastLink = Files.getAttribute(file, "unix:nlink").equals(1);
      Files.delete(file); // Unlink first, so that a crash cannot leave a truncated file.
      for (long size = channel.size() - CHUNK_BYTES; lastLink && size > 0; size -= CHUNK_BYTES) {
        channel.truncate(size);
      }
    } catch (NoSuchFileException e) {
      // Already deleted.
    }
  }
}
