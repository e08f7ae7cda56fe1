package io.rutile.base.error;

/** Stored or received data is corrupt. The message names the file or key, if it is known. */
public final class CorruptionException extends RutileException {
  public CorruptionException(String code, String message) {
    super(code, ErrorCategory.CORRUPTION, message);
  }

  public CorruptionException(String code, String message, Throwable cause) {
    super(code, ErrorCategory.CORRUPTION, message, cause);
  }
}
