package io.rutile.store.peer;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.base.text.Texts;

/**
 * Thrown when a leader's heartbeat shows that this peer acknowledged entries that are no longer in
 * its Raft log.
 */
public final class OutdatedDataException extends RutileException {
  OutdatedDataException(long storeId, long regionId, Throwable cause) {
    super(
        "KV:Raftstore:Corruption",
        ErrorCategory.CORRUPTION,
        Texts.format(
            "region %d has lost log entries that it acknowledged: the data directory is an old"
                + " copy, or the disk dropped synced writes. Run `rutile pd-ctl store delete %d --force`, and start"
                + " this store with an empty data directory (%s)",
            regionId, storeId, String.valueOf(cause.getMessage())),
        cause);
  }

  /**
   * Whether a failure is, or was caused by, this exception. The store loop wraps it to add the
   * peer's state.
   */
  public static boolean isCauseOf(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof OutdatedDataException || (cause != null && isCauseOf(cause));
  }
}
