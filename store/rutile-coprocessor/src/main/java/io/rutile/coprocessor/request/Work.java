package io.rutile.coprocessor.request;

import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.proto.coprocessor.Response;

/**
 * What one kind of request does with the rows of its region.
 *
 * @param tag the name that metrics use for it
 * @param runsInFlashback whether a region that is taken back to an earlier version still serves it
 * @param isShort whether it may try to run on the calling thread
 */
record Work(String tag, boolean runsInFlashback, boolean isShort, Reading reading) {
  /** Reads the rows and begins the response. */
  @FunctionalInterface
  interface Reading {
    /**
     * @param checkpoint is passed now and then
     */
    Response.Builder run(RowStore rows, Checkpoint checkpoint);
  }
}
