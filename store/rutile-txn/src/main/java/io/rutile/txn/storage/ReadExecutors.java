package io.rutile.txn.storage;

import io.rutile.base.threshold.Threshold;
import io.rutile.txn.read.ReadExecutor;

/**
 * The two executors that share the read pool: {@code queries} for coprocessor requests, large scans
 * and batch gets, and checksums, and {@code lookups} for all other reads.
 */
record ReadExecutors(ReadExecutor lookups, ReadExecutor queries) {
  /**
   * The most rows that a lookup reads. It is above the page size of TiDB's and client-go's
   * iterators, which is 256 rows.
   */
  private static final int MAX_LOOKUP_ROWS = Threshold.of(1024);

  /** The executor for a scan or batch get that may read this many rows. */
  ReadExecutor forRows(long maxRows) {
    return maxRows > MAX_LOOKUP_ROWS ? queries : lookups;
  }
}
