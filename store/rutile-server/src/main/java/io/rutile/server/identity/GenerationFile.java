package io.rutile.server.identity;

import io.rutile.base.file.MarkFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * The file that stores a store's {@link DiskGeneration}: the store ID, the generation and a CRC32C.
 * It fits in a sector and is overwritten in place, so a write needs neither free space nor a commit
 * of the file system's journal. Thread-safe.
 */
public final class GenerationFile implements DiskGeneration.Disk {
  public static final String NAME = "generation";

  private final Path file;
  private final long storeId;
  private boolean outdated;

  public GenerationFile(Path dataDirectory, long storeId) {
    this.file = dataDirectory.resolve(NAME);
    this.storeId = storeId;
  }

  @Override
  public synchronized OptionalLong read() throws IOException {
    return MarkFile.read(file, 2).stream()
        .filter(stored -> stored[0] == storeId)
        .mapToLong(stored -> stored[1])
        .findAny();
  }

  @Override
  public synchronized void write(long generation) throws IOException {
    if (!outdated) {
      MarkFile.writeSynced(file, storeId, generation);
    }
  }

  /**
   * Marks the directory as an old copy, so that later starts detect it. This is for a copy that the
   * startup check failed to detect.
   */
  public synchronized void markOutdated() throws IOException {
    outdated = true;
    MarkFile.writeSynced(file, storeId, 0);
  }

  @Override
  public String toString() {
    return file.toString();
  }
}
