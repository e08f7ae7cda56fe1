package io.rutile.backup.storage;

import static java.net.HttpURLConnection.HTTP_UNAUTHORIZED;

import com.google.api.client.googleapis.json.GoogleJsonResponseException;
import com.google.api.client.http.HttpResponseException;
import com.google.api.client.http.HttpTransport;
import com.google.api.client.http.javanet.NetHttpTransport;
import com.google.api.client.json.gson.GsonFactory;
import com.google.api.services.storage.Storage;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.text.Causes;
import io.rutile.proto.backup.GCS;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the JSON API of GCS, and retries transient failures. The library's exceptions
 * may quote credentials, so they never leave this class, not even as a cause. Thread-safe.
 */
final class GcsConnection {
  private static final int CONNECT_TIMEOUT_MILLIS = 10_000;
  private static final int READ_TIMEOUT_MILLIS = 60_000;

  /** A request that is safe to retry. */
  @FunctionalInterface
  interface Request<T extends @Nullable Object> {
    T send(Storage.Objects objects) throws IOException;
  }

  private final HttpTransport transport = new NetHttpTransport();
  private final String root;
  private final Retries retries;
  private final GcsCredentials credentials;

  GcsConnection(GCS gcs, Retries retries) {
    this.retries = retries;
    // BR's endpoint includes the path of the API, which the library adds by itself.
    root =
        Endpoints.resolve(gcs.getEndpoint())
            .map(URI::toString)
            .map(endpoint -> endpoint.replaceFirst("(/storage/v1)?/*$", "") + "/")
            .orElse(Storage.DEFAULT_ROOT_URL);
    credentials = new GcsCredentials(gcs, root.startsWith("https:"), transport, System.getenv());
  }

  /** Sends a request with retries. The message of a failure starts with {@code errorPrefix}. */
  <T extends @Nullable Object> T call(String errorPrefix, Request<T> request) {
    for (int attempt = 1; ; attempt++) {
      try {
        return sendAuthorized(request);
      } catch (IOException | RuntimeException e) {
        StorageException failure = translate(errorPrefix, e);
        Duration limit =
            e instanceof HttpResponseException || e instanceof StorageException
                ? retries.maxBackoff()
                : retries.networkBackoff();
        if (failure.category() != ErrorCategory.RETRY_LATER
            || attempt == retries.attempts()
            || !retries.backOff(attempt, limit)) {
          throw failure;
        }
      }
    }
  }

  /**
   * Sends a request, and retries once with a new token if the token is rejected. A token can be
   * revoked, or expire early by the server's clock.
   */
  private <T extends @Nullable Object> T sendAuthorized(Request<T> request) throws IOException {
    try {
      return request.send(objects(credentials.authorization(false)));
    } catch (HttpResponseException e) {
      if (e.getStatusCode() != HTTP_UNAUTHORIZED) {
        throw e;
      }
      return request.send(objects(credentials.authorization(true)));
    }
  }

  private Storage.Objects objects(@Nullable String authorization) {
    return new Storage.Builder(
            transport,
            GsonFactory.getDefaultInstance(),
            request -> {
              request.setConnectTimeout(CONNECT_TIMEOUT_MILLIS).setReadTimeout(READ_TIMEOUT_MILLIS);
              // A redirect would turn an upload into a GET.
              request.setFollowRedirects(false).setLoggingEnabled(false);
              request.getHeaders().setAuthorization(authorization);
            })
        .setRootUrl(root)
        .setApplicationName("rutile")
        .build()
        .objects();
  }

  private StorageException translate(String errorPrefix, Exception failure) {
    if (failure instanceof StorageException translated) {
      return translated;
    }
    String text = errorPrefix + ": " + credentials.redact(describe(failure));
    IOException cause = Secrets.withoutMessage(failure);
    return switch (failure) {
      case HttpResponseException httpError ->
          StorageException.ofStatus(httpError.getStatusCode(), text, cause);
      case IOException _ -> StorageException.transientFailure(text, cause);
      default -> StorageException.failed(text, cause);
    };
  }

  private static String describe(Exception failure) {
    if (!(failure instanceof HttpResponseException httpError)) {
      return Causes.describe(failure);
    }
    String reason =
        httpError instanceof GoogleJsonResponseException json && json.getDetails() != null
            ? json.getDetails().getMessage()
            : httpError.getContent();
    if (reason == null || reason.isBlank()) {
      reason = httpError.getStatusMessage();
    }
    return "status " + httpError.getStatusCode() + (reason == null ? "" : ": " + reason.strip());
  }
}
