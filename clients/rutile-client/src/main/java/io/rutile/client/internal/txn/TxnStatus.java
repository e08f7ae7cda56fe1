package io.rutile.client.internal.txn;

/** What is known about the transaction that owns a lock. */
sealed interface TxnStatus {
  /**
   * The transaction has committed or rolled back.
   *
   * @param commitTs the commit ts, or 0 if it was rolled back
   */
  record Ended(long commitTs) implements TxnStatus {}

  /**
   * The transaction is still running.
   *
   * @param pushed whether its min_commit_ts has been pushed above the timestamp of the reader that
   *     checked its status
   */
  record Alive(boolean pushed) implements TxnStatus {}
}
