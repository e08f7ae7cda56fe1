package io.rutile.txn.storage;

import java.util.List;

/** Receives the responses to requests that were submitted together, one group at a time. */
@FunctionalInterface
public interface BatchSink<R> {
  /**
   * Receives some of the responses.
   *
   * @param indexes for each response, the position of its request in the submitted list; the callee
   *     may keep the array
   */
  void accept(int[] indexes, List<R> responses);
}
