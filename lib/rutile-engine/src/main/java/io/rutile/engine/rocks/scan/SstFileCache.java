package io.rutile.engine.rocks.scan;

import io.rutile.base.threshold.Threshold;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;

/**
 * The SST files that the block reader has open. They use the database's block cache. Thread-safe.
 */
final class SstFileCache implements AutoCloseable {
  /** The limit on open files. These descriptors are in addition to the database's own. */
  private static final int MAX_OPEN_FILES = Threshold.of(512);

  private final BlockReader.Dependencies dependencies;
  private final Options options;
  private final ConcurrentMap<String, SstFile> openFiles = new ConcurrentHashMap<>();
  private final AtomicInteger ingests = new AtomicInteger();

  SstFileCache(BlockReader.Dependencies dependencies) {
    this.dependencies = dependencies;
    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockCache(dependencies.blockCache())
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true);
    this.options = dependencies.fileOptions().get().setTableFormatConfig(table);
  }

  /**
   * Opens or reuses a file that the database has just listed. The caller must release it.
   *
   * @throws FallbackException if a scan at this sequence number may not read the file
   */
  SstFile acquire(String name, long sequence) {
    while (true) {
      SstFile file = openFiles.get(name);
      if (file == null) {
        file = openFile(name);
      }
      if (file.retain()) {
        try {
          file.check(sequence);
          return file;
        } catch (FallbackException e) {
          file.release();
          throw e;
        }
      }
      openFiles.remove(name, file);
    }
  }

  /**
   * Runs an ingest, during which ingested files are not opened. RocksDB lists an ingested file
   * before it publishes the file's sequence number, so until the ingest returns it is unknown which
   * snapshots see the file.
   */
  void whileIngesting(Runnable ingest) {
    ingests.incrementAndGet();
    try {
      ingest.run();
    } finally {
      ingests.decrementAndGet();
    }
  }

  boolean isIngesting() {
    return ingests.get() > 0;
  }

  private SstFile openFile(String name) {
    if (openFiles.size() >= MAX_OPEN_FILES) {
      trim();
    }
    try {
      boolean ingesting = isIngesting(); // Must be read before the sequence number.
      long latest = dependencies.database().getLatestSequenceNumber();
      SstFile opened = new SstFile(path(name), options, dependencies.files(), latest);
      if (ingesting && opened.isIngested()) {
        opened.closeIfUnused();
        throw new FallbackException("an ingest is in progress");
      }
      SstFile other = openFiles.putIfAbsent(name, opened);
      if (other == null) {
        return opened;
      }
      opened.closeIfUnused();
      return other;
    } catch (RocksDBException e) {
      throw new FallbackException("an SST file has been deleted");
    }
  }

  /** RocksDB's names may begin with a slash. */
  private Path path(String name) {
    return Path.of(dependencies.directory().toString(), name);
  }

  /** Closes files that the database has deleted, or all unused ones if too many are open. */
  void trim() {
    boolean full = openFiles.size() >= MAX_OPEN_FILES;
    openFiles.forEach((name, file) -> {
      if ((full || !Files.exists(path(name))) && file.closeIfUnused()) {
        openFiles.remove(name, file);
      }
    });
  }

  /** Call only after all scans have finished. */
  @Override
  public void close() {
    openFiles.values().forEach(SstFile::closeIfUnused);
    options.close();
  }
}
