package io.rutile.backup.storage;

import com.azure.core.http.HttpClient;
import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.CustomerProvidedKey;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import io.rutile.base.text.Causes;
import io.rutile.proto.backup.AzureBlobStorage;
import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The SDK client of one container. It signs with the request's SAS, or else with an account key, or
 * else with this machine's {@link AzureIdentity}. SDK exceptions may quote credentials, so they
 * never leave this class, not even as a cause. Thread-safe.
 */
final class AzureConnection {
  /** Has every feature used here. The SDK's default is too new for some regions and emulators. */
  private static final BlobServiceVersion VERSION = BlobServiceVersion.V2023_11_03;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final Pattern SIGNATURE = Pattern.compile("\\bsig=([^&]+)");
  private static final Pattern MESSAGE = Pattern.compile("<Message>([^<\\n]*)");

  /** A request. The SDK retries its HTTP calls after transient failures. */
  @FunctionalInterface
  interface Request<T> {
    T send(BlobContainerClient container) throws IOException;
  }

  /** One HTTP client per process, since the SDK cannot close a client and its thread. */
  static final class SharedHttp {
    static final HttpClient CLIENT =
        new JdkHttpClientBuilder()
            .connectionTimeout(CONNECT_TIMEOUT)
            .writeTimeout(TIMEOUT)
            .responseTimeout(TIMEOUT)
            .readTimeout(TIMEOUT)
            .build();

    private SharedHttp() {}
  }

  private final AzureBlobStorage azure;
  private final @Nullable AzureIdentity identity;
  private final BlobContainerClient container;

  AzureConnection(
      AzureBlobStorage config, Map<String, String> environment, HttpClient http, Retries retries) {
    azure = AzureOptions.complete(config.toBuilder(), environment).build();
    String endpoint =
        Endpoints.resolve(azure.getEndpoint())
            .map(URI::toString)
            .map(text ->
                text.replaceFirst("^(https://[^/]+):443(?!\\d)", "$1").replaceFirst("/+$", ""))
            .orElse("https://" + azure.getAccountName() + ".blob.core.windows.net");
    boolean keyless = azure.getAccessSig().isEmpty() && azure.getSharedKey().isEmpty();
    if (!endpoint.startsWith("https:") && (keyless || azure.hasEncryptionKey())) {
      throw StorageUrl.invalid(
          keyless
              ? "an http endpoint needs account-key or sas-token"
              : "encryption-key needs an https endpoint");
    }
    try {
      identity = keyless ? new AzureIdentity(environment, http) : null;
      container = client(endpoint, http, identity, retries);
    } catch (RuntimeException e) {
      throw StorageException.invalidRequest(
          "invalid Azure options: " + redact(String.valueOf(e.getMessage()), azure));
    }
    // The SDK drops the parts of an endpoint that it does not expect.
    if (!container.getAccountUrl().equalsIgnoreCase(endpoint)) {
      throw StorageUrl.invalid(
          "the endpoint must have the form https://HOST or http[s]://HOST:PORT/ACCOUNT");
    }
  }

  private BlobContainerClient client(
      String endpoint, HttpClient http, @Nullable AzureIdentity identity, Retries retries) {
    BlobServiceClientBuilder builder =
        new BlobServiceClientBuilder()
            .endpoint(endpoint)
            .httpClient(http)
            .serviceVersion(VERSION)
            .retryOptions(
                new RequestRetryOptions(
                    RetryPolicyType.EXPONENTIAL,
                    retries.attempts(),
                    null,
                    retries.firstBackoff(),
                    retries.maxBackoff(),
                    null));
    if (identity != null) {
      builder.credential(identity);
    } else if (!azure.getAccessSig().isEmpty()) {
      builder.sasToken(azure.getAccessSig());
    } else {
      builder.credential(
          new StorageSharedKeyCredential(azure.getAccountName(), azure.getSharedKey()));
    }
    if (azure.hasEncryptionKey()) {
      builder.customerProvidedKey(
          new CustomerProvidedKey(azure.getEncryptionKey().getEncryptionKey()));
    }
    if (!azure.getEncryptionScope().isEmpty()) {
      builder.encryptionScope(azure.getEncryptionScope());
    }
    return builder.buildClient().getBlobContainerClient(azure.getBucket());
  }

  <T> T call(String errorPrefix, Request<T> request) {
    try {
      return request.send(container);
    } catch (IOException | RuntimeException e) {
      throw translate(errorPrefix, e);
    }
  }

  /** Converts an SDK failure. Searches the causes, as the SDK's wrapping varies by code path. */
  private StorageException translate(String errorPrefix, Exception failure) {
    IOException cause = Secrets.withoutMessage(failure);
    boolean isNetworkError = false;
    for (Throwable current = failure; current != null; current = current.getCause()) {
      if (current instanceof AzureIdentity.Failure unauthenticated) {
        return unauthenticated.error;
      }
      if (current instanceof BlobStorageException serviceError) {
        return StorageException.ofStatus(
            serviceError.getStatusCode(),
            errorPrefix + ": " + redact(describe(serviceError)),
            cause);
      }
      if (current instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      isNetworkError |= current instanceof IOException || current instanceof TimeoutException;
    }
    String text = errorPrefix + ": " + redact(Causes.describe(failure));
    return isNetworkError
        ? StorageException.transientFailure(text, cause)
        : StorageException.failed(text, cause);
  }

  /** Describes an error response. Omits the details, which repeat the request's signed parts. */
  private static String describe(BlobStorageException serviceError) {
    Matcher message = MESSAGE.matcher(String.valueOf(serviceError.getMessage()));
    return "status "
        + serviceError.getStatusCode()
        + (serviceError.getErrorCode() == null ? "" : " " + serviceError.getErrorCode())
        + (message.find() ? ": " + message.group(1) : "");
  }

  private String redact(String message) {
    return redact(identity == null ? message : identity.redact(message), azure);
  }

  private static String redact(String message, AzureBlobStorage azure) {
    Matcher found = SIGNATURE.matcher(azure.getAccessSig());
    String signature = found.find() ? found.group(1) : "";
    return Secrets.mask(
        message,
        signature,
        decoded(signature),
        azure.getSharedKey(),
        azure.getEncryptionKey().getEncryptionKey());
  }

  private static String decoded(String signature) {
    try {
      return URLDecoder.decode(signature.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return signature;
    }
  }
}
