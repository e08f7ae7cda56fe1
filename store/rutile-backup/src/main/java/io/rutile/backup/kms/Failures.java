package io.rutile.backup.kms;

import io.rutile.engine.crypt.KmsException;
import io.rutile.engine.crypt.KmsException.Kind;
import java.util.Optional;

/** Error handling shared by all KMS vendors. Stateless. */
final class Failures {
  private Failures() {}

  /** Converts an error response from the KMS. */
  static KmsException ofService(int status, String reason) {
    return new KmsException(
        isTransient(status) ? Kind.UNAVAILABLE : status == 401 ? Kind.MISCONFIGURED : Kind.REFUSED,
        "HTTP " + status + ": " + reason);
  }

  /** Converts an error response from the service that issues access tokens. */
  static KmsException ofTokenService(int status, String reason) {
    return new KmsException(
        isTransient(status) ? Kind.UNAVAILABLE : Kind.MISCONFIGURED,
        "no access token: HTTP " + status + ": " + reason);
  }

  static boolean isTransient(int status) {
    return status >= 500 || status == 408 || status == 429;
  }

  /** Returns the outermost exception of a type in a chain of causes. */
  static <T extends Throwable> Optional<T> find(Throwable failure, Class<T> type) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (type.isInstance(cause)) {
        return Optional.of(type.cast(cause));
      }
    }
    return Optional.empty();
  }
}
