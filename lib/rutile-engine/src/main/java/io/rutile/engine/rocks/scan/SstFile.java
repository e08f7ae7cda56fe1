package io.rutile.engine.rocks.scan;

import io.rutile.engine.api.DataFiles;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.TableProperties;

/**
 * One of the database's SST files, opened separately for {@link SstBlockIterator}. It also records
 * whether the block reader supports the file. Thread-safe and reference-counted, so that it is
 * closed only when unused.
 */
final class SstFile {
  private static final String BYTEWISE = "leveldb.BytewiseComparator";
  private static final long MIN_FORMAT_VERSION = 2;
  private static final long MAX_FORMAT_VERSION = 5;

  /** The property that marks an ingested file. */
  private static final String INGESTED = "rocksdb.external_sst_file.version";

  private final SstFileReader reader;
  private final @Nullable String unsupportedReason;
  private final boolean ingested;
  private final boolean hasDeletions;

  /** For an ingested file, the first sequence number that is certain to see it; otherwise 0. */
  private final long visibleFrom;

  private int users;
  private boolean closed;

  /**
   * Opens a file that the database has just listed.
   *
   * @param latestSequence the database's sequence number, read after the listing
   */
  SstFile(Path path, Options options, DataFiles files, long latestSequence)
      throws RocksDBException {
    this.reader = new SstFileReader(options);
    try {
      reader.open(path.toString());
      TableProperties properties = reader.getTableProperties();
      this.ingested = properties.getUserCollectedProperties().containsKey(INGESTED);
      this.unsupportedReason =
          ingested && !WriterIdentity.isPresent(files, path)
              ? "a file has no writer identity, so its block cache keys are not unique"
              : unsupportedReason(properties);
      this.hasDeletions = properties.getNumDeletions() != 0;
      this.visibleFrom = ingested ? latestSequence : 0;
    } catch (RocksDBException | RuntimeException e) {
      reader.close();
      throw e;
    }
  }

  private static @Nullable String unsupportedReason(TableProperties properties) {
    if (properties.getNumRangeDeletions() != 0 || properties.getNumMergeOperands() != 0) {
      return "an SST file contains range tombstones or merge operands";
    }
    if (!BYTEWISE.equals(properties.getComparatorName())
        || properties.getFormatVersion() < MIN_FORMAT_VERSION
        || properties.getFormatVersion() > MAX_FORMAT_VERSION) {
      return "an SST file has an unknown format";
    }
    return null;
  }

  /**
   * Checks that a scan at this sequence number may read the file.
   *
   * @throws FallbackException if it may not
   */
  void check(long sequence) {
    if (unsupportedReason != null) {
      throw new FallbackException(unsupportedReason);
    }
    if (sequence < visibleFrom) {
      throw new FallbackException("an SST file may be newer than the snapshot");
    }
  }

  /** Whether the file was ingested, in which case its entries carry no sequence numbers. */
  boolean isIngested() {
    return ingested;
  }

  boolean hasDeletions() {
    return hasDeletions;
  }

  SstFileReaderIterator iterator(ReadOptions readOptions) {
    return reader.newIterator(readOptions);
  }

  /** Adds a reference, which the caller releases. Returns false if the file is closed. */
  synchronized boolean retain() {
    if (closed) {
      return false;
    }
    users++;
    return true;
  }

  synchronized void release() {
    users--;
  }

  /** Closes the file unless it is in use. Returns whether it is now closed. */
  synchronized boolean closeIfUnused() {
    if (users == 0 && !closed) {
      closed = true;
      reader.close();
    }
    return closed;
  }
}
