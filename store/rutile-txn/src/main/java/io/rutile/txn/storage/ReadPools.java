package io.rutile.txn.storage;

import io.rutile.base.threshold.Threshold;
import io.rutile.txn.read.ReadExecutor;

/**
 * Keeps short reads from queuing behind long ones. A read holds its thread to the end, so queries
 * and large scans have a pool of their own.
 */
record ReadPools(ReadExecutor shortReads, ReadExecutor longReads) {
  /**
   * The maximum limit of a short scan. It is above the page size of TiDB's and client-go's
   * iterators, which is 256 rows.
   */
  private static final int SHORT_SCAN_ROWS = Threshold.of(1024);

  /** The executor for a scan that may return this many rows. */
  ReadExecutor forScan(long maxRows) {
    return maxRows > SHORT_SCAN_ROWS ? longReads : shortReads;
  }
}
