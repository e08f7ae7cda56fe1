package io.rutile.region;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/**
 * A region error; {@link #error()} is its wire form. Carries no stack trace, since region errors
 * are ordinary and frequent.
 */
public final class RegionErrorException extends RutileException {
  private final io.rutile.proto.errorpb.Error error;

  public RegionErrorException(
      String code, ErrorCategory category, io.rutile.proto.errorpb.Error error) {
    super(code, category, error.getMessage());
    this.error = error;
  }

  public io.rutile.proto.errorpb.Error error() {
    return error;
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
