package io.rutile.rpc.tls;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/** A certificate or key file is unusable. The message names it. */
public final class TlsException extends RutileException {
  public TlsException(String message) {
    super(ErrorCodes.SERVER_TLS, ErrorCategory.CALLER, message);
  }

  public TlsException(String message, Throwable cause) {
    super(ErrorCodes.SERVER_TLS, ErrorCategory.CALLER, message, cause);
  }
}
