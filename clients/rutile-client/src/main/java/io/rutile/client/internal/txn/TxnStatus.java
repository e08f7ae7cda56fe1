package io.rutile.client.internal.txn;

/** What is known about the transaction that owns a lock. */
sealed interface TxnStatus {
  /** The transaction has committed at {@code commitTs}, or has rolled back if that is 0. */
  record Ended(long commitTs) implements TxnStatus {}

  /**
   * The transaction is still running.
   *
   * @param pushed whether its min_commit_ts has been pushed above the timestamp of the reader that
   *     checked its status
   */
  record Alive(boolean pushed) implements TxnStatus {}
}
