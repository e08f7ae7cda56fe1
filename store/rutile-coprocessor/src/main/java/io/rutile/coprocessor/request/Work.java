package io.rutile.coprocessor.request;

import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.proto.coprocessor.Response;

/**
 * The work that one type of request does on its region's rows.
 *
 * @param tag the request type's label in metrics
 * @param runsInFlashback whether it is served during a flashback
 * @param isShort whether it may try to run on the calling thread
 */
record Work(String tag, boolean runsInFlashback, boolean isShort, Reader reader) {
  /** Reads the rows and returns a partly built response. */
  @FunctionalInterface
  interface Reader {
    /**
     * @param checkpoint must be called regularly
     */
    Response.Builder run(RowStore rows, Checkpoint checkpoint);
  }
}
