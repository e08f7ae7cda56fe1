package io.rutile.server.identity;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store's generation on its disk: the store ID, the generation and a CRC32C. It fits a sector and
 * is overwritten in place, so a write needs neither free space nor a commit of the file system's
 * journal. Thread-safe.
 */
public final class GenerationFile implements DiskGeneration.Disk {
  public static final String NAME = "generation";

  private static final Logger LOG = LoggerFactory.getLogger(GenerationFile.class);
  private static final int BODY_BYTES = 2 * Long.BYTES;

  private final Path file;
  private final long storeId;
  private boolean outdated;

  public GenerationFile(Path dataDirectory, long storeId) {
    this.file = dataDirectory.resolve(NAME);
    this.storeId = storeId;
  }

  @Override
  public synchronized OptionalLong read() throws IOException {
    ByteBuffer stored;
    try {
      stored = ByteBuffer.wrap(Files.readAllBytes(file));
    } catch (NoSuchFileException e) {
      return OptionalLong.empty();
    }
    if (stored.remaining() != BODY_BYTES + Integer.BYTES
        || stored.getInt(BODY_BYTES) != checksum(stored)) {
      LOG.atWarn().addKeyValue("file", file).log("the generation file is corrupt, replacing it");
      Files.delete(file);
      return OptionalLong.empty();
    }
    return stored.getLong() == storeId ? OptionalLong.of(stored.getLong()) : OptionalLong.empty();
  }

  @Override
  public synchronized void write(long generation) throws IOException {
    if (!outdated) {
      store(generation);
    }
  }

  /** The directory is an old copy that was too fresh to be noticed: no later start accepts it. */
  public synchronized void markOutdated() throws IOException {
    outdated = true;
    store(0);
  }

  private void store(long generation) throws IOException {
    ByteBuffer stored = ByteBuffer.allocate(BODY_BYTES + Integer.BYTES);
    stored.putLong(storeId).putLong(generation).putInt(checksum(stored)).flip();
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      while (stored.hasRemaining()) {
        out.write(stored, stored.position());
      }
      out.force(false);
    }
  }

  private static int checksum(ByteBuffer stored) {
    CRC32C crc = new CRC32C();
    crc.update(stored.array(), 0, BODY_BYTES);
    return (int) crc.getValue();
  }

  @Override
  public String toString() {
    return file.toString();
  }
}
