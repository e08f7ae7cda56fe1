package io.rutile.pd.recovery;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A recovery that must not begin, or cannot go on. The text is PD's own where PD has one. */
public final class RecoveryException extends RutileException {
  RecoveryException(String code, String message) {
    super("PD:unsaferecovery:" + code, ErrorCategory.CALLER, message);
  }

  static RecoveryException running() {
    return new RecoveryException("ErrUnsafeRecoveryIsRunning", "unsafe recovery is running");
  }

  static RecoveryException invalid(String why) {
    return new RecoveryException("ErrUnsafeRecoveryInvalidInput", "invalid input " + why);
  }

  /** What the reports say contradicts itself. */
  static RecoveryException stuck(String why) {
    return new RecoveryException("ErrUnsafeRecoveryStuck", why);
  }
}
