package io.rutile.engine.rocks;

import io.rutile.engine.rocks.ffi.RocksErrors;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Ingests SST files with the shortest write stop that RocksDB allows.
 *
 * <p>RocksDB stops all writes while it adds the files to the MANIFEST. If a memtable overlaps the
 * files, RocksDB would also flush it while writes are stopped. So the first attempt forbids a
 * blocking flush. If one is needed, this class flushes while writes continue, and retries. RocksDB
 * does a blocking flush only if the range was written to again in between.
 */
record Ingest(RocksDB database, ColumnFamilyHandle cfHandle, List<String> files, boolean move) {

  /**
   * Ingests the files. The caller must keep the engine open. A failure leaves the files where they
   * were.
   */
  void run() throws RocksDBException {
    try {
      attempt(/* blockingFlush= */ false);
    } catch (RocksDBException e) {
      if (!RocksErrors.requiresFlush(e)) {
        throw e;
      }
      try (FlushOptions options =
          new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
        database.flush(options, cfHandle);
      }
      attempt(/* blockingFlush= */ true);
    }
  }

  private void attempt(boolean blockingFlush) throws RocksDBException {
    try (IngestExternalFileOptions options = new IngestExternalFileOptions()) {
      options.setMoveFiles(move);
      options.setAllowBlockingFlush(blockingFlush);
      database.ingestExternalFile(cfHandle, files, options);
    }
  }
}
