package io.rutile.pd.recovery;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A recovery that must not start or cannot continue. Messages match TiKV's PD where it has one. */
public final class RecoveryException extends RutileException {
  RecoveryException(String code, String message) {
    super("PD:unsaferecovery:" + code, ErrorCategory.CALLER, message);
  }

  static RecoveryException running() {
    return new RecoveryException("ErrUnsafeRecoveryIsRunning", "unsafe recovery is running");
  }

  static RecoveryException invalid(String reason) {
    return new RecoveryException("ErrUnsafeRecoveryInvalidInput", "invalid input " + reason);
  }

  /** The reports are inconsistent, or allow no safe plan. */
  static RecoveryException stuck(String reason) {
    return new RecoveryException("ErrUnsafeRecoveryStuck", reason);
  }
}
