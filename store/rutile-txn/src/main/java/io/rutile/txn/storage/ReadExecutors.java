package io.rutile.txn.storage;

import io.rutile.base.threshold.Threshold;
import io.rutile.txn.read.ReadExecutor;

/**
 * The two executors that share the read pool: {@code queries} for coprocessor requests, large scans
 * and checksums, and {@code lookups} for all other reads.
 */
record ReadExecutors(ReadExecutor lookups, ReadExecutor queries) {
  /**
   * The largest row limit for which a scan counts as short. It is above the page size of TiDB's and
   * client-go's iterators, which is 256 rows.
   */
  private static final int SHORT_SCAN_ROWS = Threshold.of(1024);

  /** The executor for a scan that may return this many rows. */
  ReadExecutor forScan(long maxRows) {
    return maxRows > SHORT_SCAN_ROWS ? queries : lookups;
  }
}
