package io.rutile.bench.error;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A failure that aborts a benchmark. */
public final class BenchException extends RutileException {
  private static final String CODE = "KV:Bench:Failed";

  public BenchException(ErrorCategory category, String message) {
    super(CODE, category, message);
  }

  public BenchException(ErrorCategory category, String message, Throwable cause) {
    super(CODE, category, message, cause);
  }
}
