package io.rutile.txn.storage;

import io.rutile.base.threshold.Threshold;
import io.rutile.txn.read.ReadExecutor;
import io.rutile.txn.request.Dispatcher;

/**
 * The two executors that share the read pool: {@code queries} for coprocessor requests, large scans
 * and batch gets, and checksums, and {@code lookups} for all other reads.
 */
record ReadExecutors(ReadExecutor lookups, ReadExecutor queries) {
  /** Above the page size of TiDB's and client-go's iterators, which is 256 rows. */
  private static final int SHORT_SCAN_ROWS = Threshold.of(1024);

  /** The executor for a scan that may read this many rows. */
  ReadExecutor forScan(long maxRows) {
    return maxRows > SHORT_SCAN_ROWS ? queries : lookups;
  }

  /**
   * The executor for a batch get. The limit is below the chunks into which clients cut a large one,
   * of 512 keys or more.
   */
  ReadExecutor forBatchGet(int keys) {
    return keys > Dispatcher.MAX_SHORT_KEYS ? queries : lookups;
  }
}
