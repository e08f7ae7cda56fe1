package io.rutile.store.repair;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A repair was rejected because of the store's state; nothing was changed. */
public final class OfflineRepairException extends RutileException {
  public OfflineRepairException(String message) {
    super("KV:Raftstore:StoreRefused", ErrorCategory.CALLER, message);
  }
}
