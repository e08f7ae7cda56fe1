package io.rutile.client.internal.route;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request that failed after all the retries that made sense. */
public final class RequestException extends RutileException {
  /** How a store starts the error text of a command that it denies. */
  private static final String DENIED = "PERMISSION_DENIED";

  /** The prefix of the error when a PD outage leaves an API V2 raw write without a timestamp. */
  private static final String PD_DOWN = "no leader among PD members";

  /** What the caller can conclude. */
  public enum Kind {
    /** Another transaction won. Nothing of this one is visible. */
    CONFLICT(ErrorCategory.RETRY_LATER),
    DEADLOCK(ErrorCategory.RETRY_LATER),
    ALREADY_EXISTS(ErrorCategory.CALLER),
    /** Refused for good; the message is the server's. */
    REJECTED(ErrorCategory.CALLER),
    PERMISSION_DENIED(ErrorCategory.CALLER),
    /** The timestamp is below the GC safe point. */
    SNAPSHOT_TOO_OLD(ErrorCategory.CALLER),
    /** Rows changed in a way that a watch cannot deliver. */
    MISSED_CHANGES(ErrorCategory.CALLER),
    /** No store served the request in time. It had no effect. */
    TIMEOUT(ErrorCategory.RETRY_LATER),
    /** The request may or may not have taken effect. */
    UNDETERMINED(ErrorCategory.RETRY_LATER),
    /** The waiting thread was interrupted. */
    INTERRUPTED(ErrorCategory.RETRY_LATER),
    /** The client was closed. */
    CLOSED(ErrorCategory.CALLER);

    private final ErrorCategory category;

    Kind(ErrorCategory category) {
      this.category = category;
    }
  }

  private final Kind kind;

  public RequestException(Kind kind, String message) {
    this(kind, message, null);
  }

  public RequestException(Kind kind, String message, @Nullable Throwable cause) {
    super("KV:Client:" + kind, kind.category, message);
    this.kind = kind;
    initCause(cause);
  }

  /** A refusal that a store has put into a response as text. */
  public static RequestException refusal(String error) {
    if (isDenial(error)) {
      return new RequestException(Kind.PERMISSION_DENIED, error);
    }
    if (error.startsWith(PD_DOWN)) {
      return new RequestException(Kind.TIMEOUT, "the store cannot reach PD: " + error);
    }
    boolean wrongApi =
        error.contains("ApiVersionNotMatched") || error.startsWith("Api version in request");
    String hint = "; a client needs a keyspace exactly if the stores have storage.api-version = 2";
    return new RequestException(Kind.REJECTED, wrongApi ? error + hint : error);
  }

  static boolean isDenial(String error) {
    return error.startsWith(DENIED);
  }

  /** Whether a future's failure is of one of these kinds. */
  public static boolean is(Throwable failure, Kind... kinds) {
    return Futures.unwrap(failure) instanceof RequestException known
        && List.of(kinds).contains(known.kind);
  }

  public Kind kind() {
    return kind;
  }
}
