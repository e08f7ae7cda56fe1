package io.rutile.backup.storage;

import static io.rutile.backup.storage.S3Errors.reject;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.rutile.proto.backup.StorageBackend;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uploads to a mock that, like the real services, rejects a request without reading its body. */
class UploadTest {
  private static final String S3 = "s3://backups?access-key=id&secret-access-key=secret";

  /** Larger than a socket's buffers. */
  private static final int LARGE_BYTES = 12 << 20;

  private final List<Long> uploadedSizes = new CopyOnWriteArrayList<>();
  private HttpServer server;

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private StorageBackend serve(String url, Map<String, String> environment, HttpHandler handler)
      throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", handler);
    server.start();
    return StorageUrl.parse(
        url + "&endpoint=http://127.0.0.1:" + server.getAddress().getPort(), environment);
  }

  private static void upload(StorageBackend backend, int bytes) {
    try (ObjectStorage storage = Storages.open(backend)) {
      storage.write("sst", new byte[bytes]);
    }
  }

  /** Accepts a PUT and denies everything else, as for a caller that may only upload. */
  private void acceptPut(HttpExchange exchange) throws IOException {
    if (!exchange.getRequestMethod().equals("PUT")) {
      reject(exchange, 403, "AccessDenied");
      return;
    }
    uploadedSizes.add(exchange.getRequestBody().transferTo(OutputStream.nullOutputStream()));
    exchange.sendResponseHeaders(200, -1);
    exchange.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "us-west-2"})
  void theFirstUploadFindsTheRegionOfTheBucket(String machineRegion) throws IOException {
    HttpHandler bucket =
        exchange -> {
          if (exchange.getRequestHeaders().getFirst("Authorization").contains("/eu-west-3/s3/")) {
            acceptPut(exchange);
          } else {
            exchange.getResponseHeaders().add("x-amz-bucket-region", "eu-west-3");
            reject(exchange, 301, "PermanentRedirect");
          }
        };

    upload(serve(S3, Map.of("AWS_REGION", machineRegion), bucket), 5 << 20);

    assertThat(uploadedSizes).containsExactly(5L << 20);
  }

  /** With the backoff for throttling, these attempts would outlast the test's timeout. */
  @Test
  void anExpiredTokenIsNeitherThrottlingNorANetworkError() throws IOException {
    StorageBackend backend = serve(S3, Map.of(), exchange -> reject(exchange, 400, "ExpiredToken"));
    Retries retries =
        new Retries(20, Duration.ofMillis(10), Duration.ofHours(1), Duration.ofMinutes(1));

    try (ObjectStorage storage = Storages.open(backend, Storages.PART_BYTES, retries)) {
      assertThatThrownBy(() -> storage.write("sst", new byte[LARGE_BYTES]))
          .hasMessageContaining("PermissionDenied");
    }
  }

  @Test
  void uploadsSendContentMd5ForObjectLock() throws IOException {
    HttpHandler bucket =
        exchange -> {
          if ("k7iFrf4NoInN9jSQT9WfcQ=="
              .equals(exchange.getRequestHeaders().getFirst("Content-MD5"))) {
            acceptPut(exchange);
          } else {
            reject(exchange, 400, "InvalidRequest");
          }
        };

    upload(serve(S3, Map.of(), bucket), 1);

    assertThat(uploadedSizes).containsExactly(1L);
  }

  @ParameterizedTest
  @ValueSource(strings = {S3, "gcs://backups?"})
  void stalledUploadFailsWithARetryableError(String url) throws IOException {
    HttpHandler neverReads =
        exchange -> {
          if (exchange.getRequestMethod().equals("GET")) {
            reject(exchange, 403, "AccessDenied");
          }
        };
    Duration brief = Duration.ofMillis(50);
    Retries retries = new Retries(2, brief, brief, brief);

    try (ObjectStorage storage =
        Storages.open(serve(url, Map.of(), neverReads), Storages.PART_BYTES, retries)) {
      assertThatThrownBy(() -> storage.write("sst", new byte[LARGE_BYTES]))
          .hasMessageContainingAll(RemoteStorageContract.RETRYABLE, "made no progress");
    }
  }

  /** The profile has no start URL or region, so there is nothing that the SDK could contact. */
  @Test
  void anSsoProfileErrorSuggestsAnAlternative(@TempDir Path home) throws IOException {
    Path config =
        Files.writeString(
            home.resolve("config"),
            "[profile p]\nsso_account_id=1\nsso_role_name=r\nsso_region=\nsso_start_url=\n");
    StorageBackend backend = serve("s3://backups?profile=p", Map.of(), this::acceptPut);
    System.setProperty("aws.configFile", config.toString());
    System.setProperty("aws.sharedCredentialsFile", home.resolve("none").toString());
    try {
      assertThatThrownBy(() -> upload(backend, 1)).hasMessageContaining("export-credentials");
    } finally {
      System.clearProperty("aws.configFile");
      System.clearProperty("aws.sharedCredentialsFile");
    }
  }
}
