package io.rutile.cdc;

import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;

/** Turns stored data into the rows of one subscription, for transactions or for RawKV. */
interface RowDecoder {
  /**
   * Returns the rows of a snapshot that the client has not seen as of its checkpoint, prewrites
   * first. The cursor shares no state with this decoder.
   */
  RowCursor scan(RegionSnapshot snapshot);

  /** Returns the rows of an applied entry, in order. Called by one thread at a time. */
  RowCursor decode(AppliedBatch batch);

  /** Closes the engine cursors behind {@link #decode}; later lookups see later writes. */
  default void releaseCursors() {}

  /**
   * Returns the resolved ts for this decoder's kind of data, given the resolved ts of the region's
   * transactions. May be called by any thread.
   */
  default long resolvedTs(long txnResolvedTs) {
    return txnResolvedTs;
  }
}
