package io.rutile.store.apply;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/**
 * A committed entry that this release does not understand, such as one from a newer release or from
 * TiKV. Skipping it would make the replica diverge from the leader.
 */
final class UnknownEntryException extends RutileException {
  UnknownEntryException(String message) {
    super(ErrorCodes.RAFTSTORE_UNKNOWN, ErrorCategory.RETRY_LATER, message);
  }
}
