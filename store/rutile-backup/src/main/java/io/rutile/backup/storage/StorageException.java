package io.rutile.backup.storage;

import static java.net.HttpURLConnection.HTTP_CLIENT_TIMEOUT;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_UNAUTHORIZED;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import java.util.Locale;

/**
 * A failure to read or write an object. BR matches on the text: it aborts a backup on {@code
 * NotFound} and {@code PermissionDenied}, and retries on {@code error during dispatch}.
 */
public final class StorageException extends RutileException {
  private static final long serialVersionUID = 1;

  private static final int HTTP_TOO_MANY_REQUESTS = 429;
  private static final String NOT_FOUND = "Io(Custom { kind: NotFound, error: \"%s\" })";

  private final String what;
  private final boolean notFound;

  /**
   * @param form the message format that BR expects
   */
  private StorageException(ErrorCategory category, String form, String what, Throwable cause) {
    super("KV:Io:Io", category, String.format(Locale.ROOT, form, what), cause);
    this.what = what;
    this.notFound = form.equals(NOT_FOUND);
  }

  private StorageException(String message) {
    super("KV:Io:Io", ErrorCategory.CALLER, message);
    this.what = message;
    this.notFound = false;
  }

  /** Returns the human-readable description, without BR's format around it. */
  public String what() {
    return what;
  }

  /** Returns whether the object, or the whole storage, does not exist. */
  public boolean isNotFound() {
    return notFound;
  }

  public static StorageException notFound(String what, Throwable cause) {
    return new StorageException(ErrorCategory.CALLER, NOT_FOUND, what, cause);
  }

  static StorageException denied(String what, Throwable cause) {
    return new StorageException(
        ErrorCategory.CALLER, "Io(Custom { kind: PermissionDenied, error: \"%s\" })", what, cause);
  }

  /** A permanent failure. */
  static StorageException failed(String what, Throwable cause) {
    return new StorageException(ErrorCategory.CALLER, "Io(\"%s\")", what, cause);
  }

  /** A transient failure. */
  public static StorageException transientFailure(String what, Throwable cause) {
    return new StorageException(
        ErrorCategory.RETRY_LATER, "Io(\"error during dispatch: %s\")", what, cause);
  }

  /** Returns the exception for an HTTP error status from an object store. */
  static StorageException ofStatus(int status, String what, Throwable cause) {
    return switch (status) {
      case HTTP_NOT_FOUND -> notFound(what, cause);
      case HTTP_UNAUTHORIZED, HTTP_FORBIDDEN -> denied(what, cause);
      default -> isTransient(status) ? transientFailure(what, cause) : failed(what, cause);
    };
  }

  /** Returns whether a request that failed with this HTTP status should be retried. */
  static boolean isTransient(int status) {
    return status == HTTP_CLIENT_TIMEOUT
        || status == HTTP_TOO_MANY_REQUESTS
        || status >= HTTP_INTERNAL_ERROR;
  }

  static StorageException unsupported(String what) {
    return new StorageException("bad storage backend: " + what);
  }

  /** A read that failed partway through an object. */
  public static StorageException readFailed(String name, Throwable cause) {
    return transientFailure("failed to get object " + name + ": " + cause.getMessage(), cause);
  }

  /** An invalid request. */
  public static StorageException refused(String why) {
    return new StorageException(why);
  }

  /** A name that escapes the storage's root. */
  static StorageException invalidPath(String name) {
    return new StorageException("InvalidSSTPath(\"" + name + "\")");
  }
}
