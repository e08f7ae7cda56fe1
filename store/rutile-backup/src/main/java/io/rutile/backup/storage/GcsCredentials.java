package io.rutile.backup.storage;

import com.google.api.client.http.HttpResponseException;
import com.google.api.client.http.HttpTransport;
import com.google.api.client.json.GenericJson;
import com.google.api.client.json.gson.GsonFactory;
import com.google.auth.http.HttpTransportFactory;
import com.google.auth.oauth2.AccessToken;
import com.google.auth.oauth2.ExternalAccountCredentials;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.auth.oauth2.ImpersonatedCredentials;
import com.google.auth.oauth2.ServiceAccountCredentials;
import com.google.auth.oauth2.UserCredentials;
import io.rutile.proto.backup.GCS;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The access tokens for a GCS bucket. They come from the credentials in the request, or else from
 * this machine's application default credentials, which include GKE's workload identity. The
 * machine's tokens are never sent in clear text: without credentials in the request, an {@code
 * http} endpoint is used anonymously. Thread-safe.
 */
final class GcsCredentials {
  private static final String SCOPE = "https://www.googleapis.com/auth/cloud-platform";
  private static final Set<String> SECRET_FIELDS =
      Set.of("private_key", "client_secret", "refresh_token");

  private final List<String> secrets = new ArrayList<>();
  private final @Nullable GoogleCredentials credentials;

  GcsCredentials(
      GCS gcs, boolean isHttps, HttpTransport transport, Map<String, String> environment) {
    if (!gcs.getCredentialsBlob().isEmpty()) {
      credentials =
          parse(gcs.getCredentialsBlob(), () -> transport, environment).createScoped(SCOPE);
    } else {
      credentials = isHttps ? applicationDefault().createScoped(SCOPE) : null;
    }
  }

  private GoogleCredentials parse(
      String blob, HttpTransportFactory http, Map<String, String> environment) {
    try {
      GenericJson json = GsonFactory.getDefaultInstance().fromString(blob, GenericJson.class);
      collectSecrets(json);
      if (hasCredentialSource(json)
          && !blob.strip().equals(GcsOptions.machineCredentials(environment).strip())) {
        throw StorageException.unsupported(
            "external_account credentials for GCS are accepted only if GOOGLE_APPLICATION_CREDENTIALS"
                + " names a copy of the same file, for the command and on every store");
      }
      InputStream in = new ByteArrayInputStream(blob.getBytes(StandardCharsets.UTF_8));
      return switch (String.valueOf(json.get("type"))) {
        case "service_account" -> ServiceAccountCredentials.fromStream(in, http);
        case "external_account" -> ExternalAccountCredentials.fromStream(in, http);
        case "impersonated_service_account" -> ImpersonatedCredentials.fromStream(in, http);
        case "authorized_user" -> UserCredentials.fromStream(in, http);
        default -> throw new IOException("unknown type");
      };
    } catch (StorageException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      // Omit the cause, because a parser's message quotes the credentials.
      throw StorageException.invalidRequest(
          "invalid GCS credentials: expected the complete JSON of a service_account,"
              + " external_account, impersonated_service_account or authorized_user");
    }
  }

  /**
   * A credential source is a file, URL or program whose output the library sends to another URL. A
   * caller must not be able to choose these on a store.
   */
  private static boolean hasCredentialSource(Map<?, ?> json) {
    return json.get("credential_source") != null
        || json.values().stream()
            .anyMatch(value -> value instanceof Map<?, ?> nested && hasCredentialSource(nested));
  }

  private void collectSecrets(Map<?, ?> json) {
    json.forEach((field, value) -> {
      if (value instanceof Map<?, ?> nested) {
        collectSecrets(nested);
      } else if (value instanceof String secret && SECRET_FIELDS.contains(field)) {
        secrets.add(secret);
      }
    });
  }

  private static GoogleCredentials applicationDefault() {
    try {
      return GoogleCredentials.getApplicationDefault();
    } catch (IOException | RuntimeException e) {
      throw StorageException.denied(
          "found no valid GCS credentials: give a credentials-file, set"
              + " GOOGLE_APPLICATION_CREDENTIALS on this machine, or attach a service account to it",
          Secrets.withoutMessage(e));
    }
  }

  /**
   * Returns the value of the Authorization header, or null for anonymous access.
   *
   * @param renew whether to replace a token that has not reached its expiry time
   */
  @Nullable String authorization(boolean renew) {
    if (credentials == null) {
      return null;
    }
    try {
      if (renew) {
        credentials.refresh();
      } else {
        credentials.refreshIfExpired();
      }
      return "Bearer " + Objects.requireNonNull(credentials.getAccessToken()).getTokenValue();
    } catch (IOException | RuntimeException e) {
      String text = "failed to get a GCS access token: " + redact(String.valueOf(e.getMessage()));
      throw isTransient(e)
          ? StorageException.transientFailure(text, Secrets.withoutMessage(e))
          : StorageException.denied(text, Secrets.withoutMessage(e));
    }
  }

  private static boolean isTransient(@Nullable Throwable failure) {
    return switch (failure) {
      case null -> false;
      case HttpResponseException httpError ->
          StorageException.isTransient(httpError.getStatusCode());
      case SocketException _, SocketTimeoutException _, UnknownHostException _ -> true;
      default -> isTransient(failure.getCause());
    };
  }

  /** Masks the configured secrets and the current token. */
  String redact(String message) {
    AccessToken token = credentials == null ? null : credentials.getAccessToken();
    String masked = Secrets.mask(message, secrets.toArray(String[]::new));
    return token == null ? masked : Secrets.mask(masked, token.getTokenValue());
  }
}
