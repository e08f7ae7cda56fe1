package io.rutile.engine.rocks;

import io.rutile.base.file.GradualDelete;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes obsolete WAL files {@linkplain GradualDelete gradually}. To allow that, RocksDB is
 * configured to move them to its archive directory, where nothing reads them.
 *
 * <p>RocksDB's {@code SstFileManager} can delete in chunks too, but would also truncate SST files
 * that the block reader still has open. Thread-safe.
 */
final class WalArchive {
  /**
   * A nonzero TTL turns archiving on. RocksDB deletes expired files itself if {@link
   * #deleteArchivedFiles} is not called.
   */
  static final long TTL_SECONDS = 60;

  private static final Logger LOG = LoggerFactory.getLogger(WalArchive.class);

  private final Path directory;

  WalArchive(Path engineDirectory) {
    this.directory = engineDirectory.resolve("archive");
  }

  /**
   * Deletes the archived WAL files. Recreates the directory if it has been removed, since RocksDB
   * would otherwise keep its old WAL files.
   */
  void deleteArchivedFiles() {
    try {
      if (Files.notExists(directory)) {
        Files.createDirectory(directory);
      }
      deleteFiles();
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("path", directory).setCause(e).log("failed to delete old WALs");
    }
  }

  private void deleteFiles() throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.log")) {
      for (Path file : files) {
        GradualDelete.delete(file);
      }
    }
  }

  /** Empties and removes the archive directory. Called after the database has closed. */
  void remove() {
    deleteArchivedFiles();
    try {
      Files.deleteIfExists(directory);
    } catch (IOException e) {
      LOG.atInfo()
          .addKeyValue("path", directory)
          .setCause(e)
          .log("failed to remove the WAL archive directory");
    }
  }
}
