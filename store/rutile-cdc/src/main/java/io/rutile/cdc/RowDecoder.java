package io.rutile.cdc;

import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;

/** Turns stored data into the rows of one subscription, for transactions or for RawKV. */
interface RowDecoder {
  /**
   * The rows of a snapshot that a client at its checkpoint has not seen, prewrites first. The
   * cursor shares no state with this decoder.
   */
  RowCursor scan(RegionSnapshot snapshot);

  /** The rows of an applied entry, in order. Called by one thread at a time. */
  RowCursor decode(AppliedBatch batch);

  /** Closes the engine cursors behind {@link #decode}; later lookups see later writes. */
  default void releaseCursors() {}

  /** The resolved ts of these rows, given that of the region's transactions. Any thread. */
  default long resolvedTs(long ofTransactions) {
    return ofTransactions;
  }
}
