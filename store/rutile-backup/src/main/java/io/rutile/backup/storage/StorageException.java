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

  private final String description;
  private final boolean notFound;

  /** The {@code format} is the message format that BR expects. */
  private StorageException(
      ErrorCategory category, String format, String description, Throwable cause) {
    super("KV:Io:Io", category, String.format(Locale.ROOT, format, description), cause);
    this.description = description;
    this.notFound = format.equals(NOT_FOUND);
  }

  private StorageException(String message) {
    super("KV:Io:Io", ErrorCategory.CALLER, message);
    this.description = message;
    this.notFound = false;
  }

  /** Returns the human-readable description, without BR's format around it. */
  public String description() {
    return description;
  }

  /** Returns whether the object, or the whole storage, does not exist. */
  public boolean isNotFound() {
    return notFound;
  }

  public static StorageException notFound(String description, Throwable cause) {
    return new StorageException(ErrorCategory.CALLER, NOT_FOUND, description, cause);
  }

  static StorageException denied(String description, Throwable cause) {
    return new StorageException(
        ErrorCategory.CALLER,
        "Io(Custom { kind: PermissionDenied, error: \"%s\" })",
        description,
        cause);
  }

  /** A permanent failure. */
  static StorageException failed(String description, Throwable cause) {
    return new StorageException(ErrorCategory.CALLER, "Io(\"%s\")", description, cause);
  }

  public static StorageException transientFailure(String description, Throwable cause) {
    return new StorageException(
        ErrorCategory.RETRY_LATER, "Io(\"error during dispatch: %s\")", description, cause);
  }

  /** Returns the exception for an HTTP error status from an object store. */
  static StorageException ofStatus(int status, String description, Throwable cause) {
    return switch (status) {
      case HTTP_NOT_FOUND -> notFound(description, cause);
      case HTTP_UNAUTHORIZED, HTTP_FORBIDDEN -> denied(description, cause);
      default ->
          isTransient(status) ? transientFailure(description, cause) : failed(description, cause);
    };
  }

  /** Returns whether a request that failed with this HTTP status should be retried. */
  static boolean isTransient(int status) {
    return status == HTTP_CLIENT_TIMEOUT
        || status == HTTP_TOO_MANY_REQUESTS
        || status >= HTTP_INTERNAL_ERROR;
  }

  static StorageException unsupported(String description) {
    return new StorageException("bad storage backend: " + description);
  }

  /** A read that failed partway through an object. */
  public static StorageException readFailed(String name, Throwable cause) {
    return transientFailure("failed to get object " + name + ": " + cause.getMessage(), cause);
  }

  public static StorageException invalidRequest(String reason) {
    return new StorageException(reason);
  }

  /** A name that escapes the storage's root. */
  static StorageException invalidPath(String name) {
    return new StorageException("InvalidSSTPath(\"" + name + "\")");
  }
}
