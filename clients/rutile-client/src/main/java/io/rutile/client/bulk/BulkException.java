package io.rutile.client.bulk;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** Thrown when an RPC to a store fails. A retry may succeed. */
public final class BulkException extends RutileException {
  private static final long serialVersionUID = 1;

  BulkException(String message, Throwable cause) {
    super("KV:Client:Bulk", ErrorCategory.RETRY_LATER, message, cause);
  }
}
