package io.rutile.client.bulk;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A store did not do its part, and may do it later. */
public final class BulkException extends RutileException {
  private static final long serialVersionUID = 1;

  BulkException(String message, Throwable cause) {
    super("KV:Client:Bulk", ErrorCategory.RETRY_LATER, message, cause);
  }
}
