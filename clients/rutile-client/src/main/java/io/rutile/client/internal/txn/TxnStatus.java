package io.rutile.client.internal.txn;

/** What is known about the transaction that owns a lock. */
sealed interface TxnStatus {
  /**
   * @param commitTs 0 if it was rolled back
   */
  record Ended(long commitTs) implements TxnStatus {}

  /**
   * @param pushed whether it can now only commit after the timestamp of the reader that asked
   */
  record Alive(boolean pushed) implements TxnStatus {}
}
