package io.rutile.store.apply;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/**
 * A committed entry asks for something that this release does not know, as a newer one or TiKV may.
 * Whoever passed it over would have other data than the leader from then on.
 */
final class UnknownEntryException extends RutileException {
  UnknownEntryException(String what) {
    super(ErrorCodes.RAFTSTORE_UNKNOWN, ErrorCategory.RETRY_LATER, what);
  }
}
