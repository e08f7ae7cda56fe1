package io.rutile.client.internal.route;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Thrown when a request fails and no further retry can help. */
public final class RequestException extends RutileException {
  /** The prefix of a store's error text when it denies a command. */
  private static final String PERMISSION_DENIED_PREFIX = "PERMISSION_DENIED";

  /** How stores of 0.5.0 or earlier refuse an API V2 raw write during a PD outage. */
  private static final String PD_DOWN_PREFIX = "no leader among PD members";

  /** How TiKV refuses such a write. */
  private static final String TIKV_PD_DOWN = "Fail to get ts";

  /** How TiKV reports a raw write that it has lost track of. */
  private static final String TIKV_UNDETERMINED = "undetermined write result";

  /** The type of failure. */
  public enum Kind {
    /** The transaction conflicted with another one. None of its writes is visible. */
    CONFLICT(ErrorCategory.RETRY_LATER),
    DEADLOCK(ErrorCategory.RETRY_LATER),
    ALREADY_EXISTS(ErrorCategory.CALLER),
    /** Rejected permanently, by a server or by this client. */
    REJECTED(ErrorCategory.CALLER),
    PERMISSION_DENIED(ErrorCategory.CALLER),
    /** The timestamp is below the GC safe point. */
    SNAPSHOT_TOO_OLD(ErrorCategory.CALLER),
    /** The data changed in a way that a watch cannot deliver. */
    MISSED_CHANGES(ErrorCategory.CALLER),
    /** No store served the request in time. It had no effect. */
    TIMEOUT(ErrorCategory.RETRY_LATER),
    /** The request may or may not have taken effect. */
    UNDETERMINED(ErrorCategory.RETRY_LATER),
    /** The waiting thread was interrupted. */
    INTERRUPTED(ErrorCategory.RETRY_LATER),
    CLOSED(ErrorCategory.CALLER);

    private final ErrorCategory category;

    Kind(ErrorCategory category) {
      this.category = category;
    }
  }

  private final Kind kind;

  // Set before the exception is thrown.
  private byte @Nullable [] key;
  private @Nullable String token;
  private boolean denied;

  public RequestException(Kind kind, String message) {
    this(kind, message, null);
  }

  public RequestException(Kind kind, String message, @Nullable Throwable cause) {
    super("KV:Client:" + kind, kind.category, message);
    this.kind = kind;
    initCause(cause);
  }

  /** Converts the error text of a store's response. */
  public static RequestException fromStoreError(String error) {
    if (isPermissionDenied(error)) {
      return new RequestException(Kind.PERMISSION_DENIED, error);
    }
    if (error.startsWith(PD_DOWN_PREFIX) || error.contains(TIKV_PD_DOWN)) {
      return new RequestException(Kind.TIMEOUT, "the store cannot reach PD: " + error);
    }
    if (error.startsWith(TIKV_UNDETERMINED)) {
      return new RequestException(Kind.UNDETERMINED, error);
    }
    return new RequestException(Kind.REJECTED, error + hint(error));
  }

  private static String hint(String error) {
    if (error.contains("ApiVersionNotMatched") && error.contains("storage_api_version: V1TTL")) {
      return "; with storage.enable-ttl, an API V1 cluster serves only raw keys. Transactions need"
          + " a cluster that was created without it, or with storage.api-version = 2";
    }
    if (error.contains("ApiVersionNotMatched") || error.startsWith("Api version in request")) {
      return "; a client needs a keyspace exactly if the stores have storage.api-version = 2";
    }
    if (error.contains("InvalidKeyMode") || error.contains("InvalidKeyRangeMode")) {
      return "; the stores have storage.api-version = 2, so connect with a keyspace, such as"
          + " DEFAULT";
    }
    if (error.startsWith("ttl is not enabled")) {
      return "; only API V2 allows both TTLs and transactions";
    }
    return "";
  }

  /** Creates the failure of a write that had an unanswered attempt. */
  static RequestException undetermined(Kind lastKind, String message, @Nullable Throwable cause) {
    RequestException failure = new RequestException(Kind.UNDETERMINED, message, cause);
    failure.denied = lastKind == Kind.PERMISSION_DENIED;
    return failure;
  }

  /**
   * Converts an UNDETERMINED failure to TIMEOUT or PERMISSION_DENIED. Used for requests that cannot
   * commit anything, so that their outcome does not matter. Other failures are returned unchanged.
   */
  public RequestException asDefinite() {
    if (kind != Kind.UNDETERMINED) {
      return this;
    }
    Kind definite = denied ? Kind.PERMISSION_DENIED : Kind.TIMEOUT;
    return new RequestException(definite, String.valueOf(getMessage()), getCause()).withKey(key);
  }

  /** Sets the user's key that caused the failure. */
  public RequestException withKey(byte @Nullable [] userKey) {
    key = userKey;
    return this;
  }

  public RequestException withToken(String commitToken) {
    token = commitToken;
    return this;
  }

  public byte @Nullable [] key() {
    return key;
  }

  public @Nullable String token() {
    return token;
  }

  static boolean isPermissionDenied(String error) {
    return error.startsWith(PERMISSION_DENIED_PREFIX);
  }

  /** Returns whether a future's failure is of one of these kinds. */
  public static boolean hasKind(Throwable failure, Kind... kinds) {
    return Futures.unwrap(failure) instanceof RequestException e && List.of(kinds).contains(e.kind);
  }

  public Kind kind() {
    return kind;
  }
}
