package io.rutile.client.kv;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/**
 * Thrown when a key-value request fails and no further retry can help.
 *
 * @deprecated Use {@link io.rutile.client.RutileClientException}.
 */
@Deprecated(since = "0.3.0")
public final class KvException extends RutileException {
  /** The kinds of failure that callers handle differently. */
  public enum Kind {
    /**
     * The transaction conflicted with another one, and none of its writes is visible. Retry in a
     * new transaction.
     */
    CONFLICT(ErrorCategory.RETRY_LATER),
    /** Waiting for the lock would deadlock. */
    DEADLOCK(ErrorCategory.RETRY_LATER),
    /** An inserted key already exists. */
    ALREADY_EXISTS(ErrorCategory.CALLER),
    /** The store rejected the request permanently; the message is the store's. */
    ABORTED(ErrorCategory.CALLER),
    /** No store accepted the request before the timeout. It had no effect. */
    TIMEOUT(ErrorCategory.RETRY_LATER),
    /** The request may or may not have taken effect. */
    UNDETERMINED(ErrorCategory.RETRY_LATER);

    private final ErrorCategory category;

    Kind(ErrorCategory category) {
      this.category = category;
    }
  }

  private final Kind kind;

  public KvException(Kind kind, String message) {
    super("KV:Client:" + kind, kind.category, message);
    this.kind = kind;
  }

  public KvException(Kind kind, String message, Throwable cause) {
    super("KV:Client:" + kind, kind.category, message, cause);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
