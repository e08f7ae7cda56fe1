package io.rutile.store;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** Thrown when the store may not start with this data in this cluster. */
public final class StoreRefusedException extends RutileException {
  public StoreRefusedException(String message) {
    super("KV:Raftstore:StoreRefused", ErrorCategory.CALLER, message);
  }
}
