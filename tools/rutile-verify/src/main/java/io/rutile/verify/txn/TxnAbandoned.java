package io.rutile.verify.txn;

/** Makes a client abandon its transaction, after a timeout or an error that it cannot retry. */
final class TxnAbandoned extends RuntimeException {
  private static final long serialVersionUID = 1;

  TxnAbandoned(String reason) {
    super(reason, null, false, false);
  }
}
