package io.rutile.raft.log;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/**
 * A violation of a Raft invariant: either a bug, or a disk that lost synced data. The group must
 * stop, since continuing could lose committed entries.
 */
public final class RaftInvariantException extends RutileException {
  public RaftInvariantException(String message) {
    super("KV:Raft:Unknown", ErrorCategory.BUG, message);
  }
}
