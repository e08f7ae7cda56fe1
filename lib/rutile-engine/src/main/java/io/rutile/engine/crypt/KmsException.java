package io.rutile.engine.crypt;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/**
 * A call to a KMS failed. This says nothing about the stored data, so it is never corruption. It
 * has no cause, because the exceptions of vendors' libraries may quote credentials.
 */
public final class KmsException extends RutileException {
  /** The causes that callers distinguish. */
  public enum Kind {
    /**
     * The KMS did not respond, or returned a server error or a throttling error. The key may still
     * be correct.
     */
    UNAVAILABLE,
    /** The request could not be made: a setting or the credentials are unusable. */
    MISCONFIGURED,
    /**
     * The KMS rejected the request. Services do not reliably distinguish a wrong key from a missing
     * permission.
     */
    REFUSED
  }

  private final Kind kind;

  public KmsException(Kind kind, String message) {
    super(
        "KV:Cloud:KmsError",
        kind == Kind.UNAVAILABLE ? ErrorCategory.RETRY_LATER : ErrorCategory.CALLER,
        message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
