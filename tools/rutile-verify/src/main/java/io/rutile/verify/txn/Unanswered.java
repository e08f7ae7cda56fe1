package io.rutile.verify.txn;

/** Makes a client abandon its transaction, after a timeout or an error that it cannot retry. */
final class Unanswered extends RuntimeException {
  private static final long serialVersionUID = 1;

  Unanswered(String why) {
    super(why, null, false, false);
  }
}
