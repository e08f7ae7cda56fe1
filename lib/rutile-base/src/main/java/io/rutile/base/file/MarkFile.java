package io.rutile.base.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small file that holds a high-water mark: how much of a data file has been synced, as a few
 * numbers and their CRC32C. Recovery uses the mark to distinguish synced data that was lost from
 * the end of the data file from a write that a crash interrupted.
 *
 * <p>The mark is overwritten in place after each sync of the data file, and is never synced itself.
 * So it is exact after a process crash, and may be behind after a power failure, but is never
 * ahead. A mark that is missing, corrupt or cannot be written only weakens the check.
 *
 * <p>Used by one thread at a time.
 */
public final class MarkFile implements AutoCloseable {
  /** The default name of the mark file, which is in the same directory as the data. */
  public static final String NAME = "SYNCED";

  private static final Logger LOG = LoggerFactory.getLogger(MarkFile.class);

  private final Path path;
  private final ByteBuffer buffer;
  private @Nullable FileChannel file;
  private boolean failureLogged;

  /**
   * @param count how many numbers the mark holds
   */
  public MarkFile(Path directory, int count) {
    this(directory, NAME, count);
  }

  /** Uses a custom file name, for a directory that has a second mark. */
  public MarkFile(Path directory, String name, int count) {
    this.path = directory.resolve(name);
    this.buffer = ByteBuffer.allocateDirect(count * Long.BYTES + Integer.BYTES);
  }

  /** Returns the stored numbers, or empty if the mark is missing or corrupt. */
  public Optional<long[]> read() throws IOException {
    return read(path, buffer.capacity() / Long.BYTES);
  }

  /** Reads any file in this format; empty if it is missing or corrupt. */
  public static Optional<long[]> read(Path path, int count) throws IOException {
    ByteBuffer stored;
    try {
      stored = ByteBuffer.wrap(Files.readAllBytes(path));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
    int body = count * Long.BYTES;
    if (stored.capacity() < body + Integer.BYTES || stored.getInt(body) != checksum(stored, body)) {
      return Optional.empty();
    }
    long[] numbers = new long[count];
    stored.asLongBuffer().get(numbers);
    return Optional.of(numbers);
  }

  /** Durably writes any file in this format. Overwriting one needs no free space. */
  public static void writeSynced(Path path, long... numbers) throws IOException {
    boolean created = Files.notExists(path);
    ByteBuffer bytes =
        encode(ByteBuffer.allocate(numbers.length * Long.BYTES + Integer.BYTES), numbers);
    try (FileChannel out =
        FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      while (bytes.hasRemaining()) {
        out.write(bytes);
      }
      out.force(false);
    }
    if (created) {
      Directories.force(path.toAbsolutePath().resolveSibling("."));
    }
  }

  private static ByteBuffer encode(ByteBuffer buffer, long[] numbers) {
    for (long number : numbers) {
      buffer.putLong(number);
    }
    return buffer.putInt(checksum(buffer, buffer.position())).flip();
  }

  public void write(long... numbers) {
    try {
      // An interrupt closes a channel.
      if (file == null || !file.isOpen()) {
        file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      }
      file.write(encode(buffer.clear(), numbers), 0);
    } catch (IOException e) {
      logOnce(e);
    }
  }

  /** Deletes the mark durably, so that it is not mistaken for the mark of a file created later. */
  public void delete() throws IOException {
    close();
    if (Files.deleteIfExists(path)) {
      Directories.force(path.toAbsolutePath().resolveSibling("."));
    }
  }

  /** Returns a hint that tells the operator how to start the server despite the lost writes. */
  public String overrideHint() {
    return "If no other copy is left, delete " + path + " to start without the lost writes";
  }

  private static int checksum(ByteBuffer bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, length));
    return (int) crc.getValue();
  }

  private void logOnce(IOException failure) {
    if (!failureLogged) {
      failureLogged = true;
      LOG.atWarn()
          .addKeyValue("path", path)
          .addKeyValue("error", failure.getMessage())
          .log("failed to record the synced position");
    }
  }

  @Override
  public void close() {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      logOnce(e);
    }
    file = null;
  }
}
