package io.rutile.txn.error;

import io.rutile.base.error.RutileException;

/**
 * The exception for a {@link TxnError}. Has no stack trace, since these errors are ordinary, and
 * frequent under contention.
 */
public final class TxnException extends RutileException {
  private final TxnError error;

  public TxnException(TxnError error) {
    super(error.code(), error.category(), error.text());
    this.error = error;
  }

  public TxnError error() {
    return error;
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
