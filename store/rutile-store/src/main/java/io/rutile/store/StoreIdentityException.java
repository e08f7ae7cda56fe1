package io.rutile.store;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** Thrown when the store may not start with this data in this cluster. */
public final class StoreIdentityException extends RutileException {
  public StoreIdentityException(String message) {
    super("KV:Raftstore:StoreRefused", ErrorCategory.CALLER, message);
  }
}
