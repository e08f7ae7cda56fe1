package io.rutile.store.repair;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** The store's records do not allow what was asked for; nothing was changed. */
public final class SurgeryException extends RutileException {
  public SurgeryException(String message) {
    super("KV:Raftstore:StoreRefused", ErrorCategory.CALLER, message);
  }
}
