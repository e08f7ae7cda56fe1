package io.rutile.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.robothy.s3.rest.LocalS3;
import com.robothy.s3.rest.bootstrap.LocalS3Mode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.rutile.proto.backup.HDFS;
import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.S3;
import io.rutile.proto.backup.StorageBackend;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the storage backends on a directory and on a local S3 server. */
class ObjectStorageTest {
  private static final String TOKEN_SERVICE = "aws.endpointUrlSts";
  private static final String ASSUMED_ROLE_KEYS =
      """
      <AssumeRoleResponse><AssumeRoleResult>
        <Credentials>
          <AccessKeyId>lent</AccessKeyId><SecretAccessKey>for a while</SecretAccessKey>
          <SessionToken>token</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
        </Credentials>
        <AssumedRoleUser><Arn>arn:aws:sts::123456789012:assumed-role/backup/x</Arn></AssumedRoleUser>
      </AssumeRoleResult></AssumeRoleResponse>\
      """;

  @TempDir Path directory;

  private static StorageBackend bucket(int port) {
    return StorageBackend.newBuilder()
        .setS3(
            S3.newBuilder()
                .setEndpoint("http://127.0.0.1:" + port)
                .setBucket("backups")
                .setPrefix("/daily/")
                .setAccessKey("key")
                .setSecretAccessKey("secret")
                .setForcePathStyle(true))
        .build();
  }

  private StorageBackend folder() throws Exception {
    Path folder = Files.createDirectories(directory.resolve("folder"));
    return StorageBackend.newBuilder()
        .setLocal(Local.newBuilder().setPath(folder.toString()))
        .build();
  }

  private void assertBasicOperations(ObjectStorage storage) throws Exception {
    byte[] large = new byte[(int) Storages.PART_BYTES * 2 + 17];
    new Random(7).nextBytes(large);
    Path file = directory.resolve("large");
    Files.write(file, large);
    storage.write("1/large.sst", file);
    storage.write("meta", new byte[] {1, 2, 3});
    storage.write("meta", new byte[] {4, 5});
    assertThat(storage.read("meta")).containsExactly(4, 5);
    assertThat(storage.size("1/large.sst")).isEqualTo(large.length);
    try (InputStream in = storage.read("1/large.sst", 0)) {
      assertThat(in.readAllBytes()).isEqualTo(large);
    }
    try (InputStream in = storage.read("1/large.sst", large.length - 5)) {
      assertThat(in.readNBytes(5)).endsWith(large[large.length - 1]);
    }
    try (InputStream in = storage.read("1/large.sst", 3, 4)) {
      assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(large, 3, 7));
    }
    storage.write("gone", new byte[0]);
    storage.delete("gone");
    storage.delete("gone");
    assertThat(storage.list("")).containsExactly("1/large.sst", "meta");
    assertThat(storage.list("1/l")).isEqualTo(List.of("1/large.sst"));
    assertThat(storage.exists("meta")).isTrue();
    assertThat(storage.exists("no")).isFalse();
    assertThatThrownBy(() -> storage.read("no"))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("NotFound");
  }

  @Test
  void aDirectorySupportsAllOperations() throws Exception {
    try (ObjectStorage storage = Storages.open(folder())) {
      assertBasicOperations(storage);
      assertThatThrownBy(() -> storage.read("../large")).hasMessageContaining("InvalidSSTPath");
      try (Stream<Path> files = Files.walk(directory.resolve("folder"))) {
        assertThat(files.filter(Files::isRegularFile)).hasSize(2);
      }
    }
  }

  @Test
  void listingFollowsSymbolicLinks() throws Exception {
    try (ObjectStorage storage = Storages.open(folder())) {
      Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
      Files.createSymbolicLink(directory.resolve("folder/meta"), elsewhere);
      storage.write("meta/one", new byte[1]);
      assertThat(storage.list("meta/")).containsExactly("meta/one");
    }
  }

  @Test
  void deletedRootFailsOperationsAndIsNotRecreated() throws Exception {
    try (ObjectStorage storage = Storages.open(folder())) {
      Files.delete(directory.resolve("folder"));
      assertThatThrownBy(() -> storage.write("a/b", new byte[1])).hasMessageContaining("NotFound");
      assertThatThrownBy(() -> storage.exists("a")).hasMessageContaining("NotFound");
      assertThatThrownBy(() -> storage.list("a/")).hasMessageContaining("NotFound");
      assertThat(directory.resolve("folder")).doesNotExist();
    }
  }

  @Test
  void aBucketSupportsAllOperations() throws Exception {
    LocalS3 server = LocalS3.builder().port(-1).mode(LocalS3Mode.IN_MEMORY).build();
    server.start();
    try (HttpClient http = HttpClient.newHttpClient();
        ObjectStorage storage = Storages.open(bucket(server.getPort()))) {
      URI url = URI.create("http://127.0.0.1:" + server.getPort() + "/backups");
      http.send(
          HttpRequest.newBuilder(url).PUT(HttpRequest.BodyPublishers.noBody()).build(),
          HttpResponse.BodyHandlers.discarding());
      assertBasicOperations(storage);
      assertThat(
              http.send(
                      HttpRequest.newBuilder(URI.create(url + "/daily/meta")).build(),
                      HttpResponse.BodyHandlers.ofByteArray())
                  .body())
          .containsExactly(4, 5);
    } finally {
      server.shutdown();
    }
  }

  /** Fails the first {@code times} requests with the given status, then succeeds. */
  private static HttpServer failingServer(int status, int times, AtomicInteger calls)
      throws Exception {
    return serve(exchange -> {
      exchange.getRequestBody().readAllBytes();
      int responseStatus = calls.getAndIncrement() < times ? status : 200;
      exchange.sendResponseHeaders(responseStatus, -1);
      exchange.close();
    });
  }

  @Test
  void serverErrorsAreRetriedAndDenialsAreNot() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    HttpServer server = failingServer(500, 3, calls);
    try (ObjectStorage storage =
        StorageContract.openWithShortBackoff(bucket(server.getAddress().getPort()))) {
      storage.write("meta", new byte[1]);
      assertThat(calls).hasValue(4);
      calls.set(-1000);
      assertThatThrownBy(() -> storage.write("meta", new byte[1]))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining("failed to put object meta")
          .hasMessageContaining("error during dispatch"); // BR retries this
    } finally {
      server.stop(0);
    }
    calls.set(0);
    server = failingServer(403, 1, calls);
    try (ObjectStorage storage = Storages.open(bucket(server.getAddress().getPort()))) {
      assertThatThrownBy(() -> storage.write("meta", new byte[1]))
          .hasMessageContaining("PermissionDenied");
      calls.set(0);
      assertThatThrownBy(() -> storage.exists("meta")).hasMessageContaining("PermissionDenied");
    } finally {
      server.stop(0);
    }
  }

  private static HttpServer serve(HttpHandler handler) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", handler);
    server.start();
    return server;
  }

  @Test
  void theRegionOfABucketIsLookedUpOnce() throws Exception {
    AtomicInteger redirects = new AtomicInteger();
    HttpServer server =
        serve(exchange -> {
          exchange.getRequestBody().readAllBytes();
          String signature = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
          boolean correctRegion = signature.contains("/eu-west-3/s3/");
          if (!correctRegion && exchange.getRequestMethod().equals("HEAD")) {
            redirects.incrementAndGet();
            exchange.getResponseHeaders().add("x-amz-bucket-region", "eu-west-3");
          }
          exchange.sendResponseHeaders(correctRegion ? 200 : 301, -1);
          exchange.close();
        });
    try (ObjectStorage storage = Storages.open(bucket(server.getAddress().getPort()))) {
      storage.write("one", new byte[1]);
      assertThat(storage.exists("one")).isTrue();
      assertThat(redirects).hasValue(1);
    } finally {
      server.stop(0);
    }
  }

  @Test
  void errorsNeverQuoteCredentials() throws Exception {
    HttpServer server =
        serve(exchange -> {
          String token = exchange.getRequestHeaders().getFirst("X-Amz-Security-Token");
          String error = "<Error><Code>Denied</Code><Message>bad " + token + "</Message></Error>";
          exchange.sendResponseHeaders(403, 0);
          exchange.getResponseBody().write(error.getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
    try {
      for (String token : List.of("TOPSECRET", "TOPSECRET\nmore")) {
        StorageBackend.Builder backend = bucket(server.getAddress().getPort()).toBuilder();
        backend.getS3Builder().setSessionToken(token);
        try (ObjectStorage storage = Storages.open(backend.build())) {
          StringWriter trace = new StringWriter();
          catchThrowableOfType(StorageException.class, () -> storage.read("meta"))
              .printStackTrace(new PrintWriter(trace));
          assertThat(trace.toString()).contains("xxxxxx").doesNotContain("TOPSECRET");
        }
      }
    } finally {
      server.stop(0);
    }
  }

  @Test
  void aRoleIsAssumedOnceAndItsKeysSignRequests() throws Exception {
    List<String> requests = new CopyOnWriteArrayList<>();

    writeTwoObjectsWithARole(exchange -> handleStsOrS3Request(exchange, requests));

    assertThat(requests).hasSize(3);
    assertThat(requests.getFirst())
        .contains("Credential=own/", "Action=AssumeRole", "role%2Fbackup", "ExternalId=ticket");
    assertThat(requests.subList(1, 3)).allMatch(request -> request.contains("Credential=lent/"));
  }

  @Test
  void aRoleIsAssumedAgainIfItsTokenExpiresEarly() throws Exception {
    List<String> requests = new CopyOnWriteArrayList<>();

    writeTwoObjectsWithARole(exchange -> {
      boolean usesFirstToken = requests.size() == 1 && exchange.getRequestMethod().equals("PUT");
      if (usesFirstToken) {
        S3Errors.reject(exchange, 400, "ExpiredToken");
      } else {
        handleStsOrS3Request(exchange, requests);
      }
    });

    assertThat(requests)
        .extracting(request -> request.contains("Action=AssumeRole"))
        .containsExactly(true, true, false, false);
  }

  private static void writeTwoObjectsWithARole(HttpHandler stsAndS3) throws Exception {
    HttpServer server = serve(stsAndS3);
    String endpoint = "http://127.0.0.1:" + server.getAddress().getPort();
    String url =
        "s3://backups/daily?access-key=own&secret-access-key=secret&external-id=ticket"
            + "&role-arn=arn:aws:iam::123456789012:role/backup&endpoint="
            + endpoint;
    System.setProperty(TOKEN_SERVICE, endpoint);
    try (ObjectStorage storage = Storages.open(StorageUrl.parse(url, Map.of()))) {
      storage.write("one", new byte[1]);
      storage.write("two", new byte[1]);
    } finally {
      System.clearProperty(TOKEN_SERVICE);
      server.stop(0);
    }
  }

  private static void handleStsOrS3Request(HttpExchange exchange, List<String> requests)
      throws IOException {
    String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    requests.add(exchange.getRequestHeaders().getFirst("Authorization") + " " + body);
    if (exchange.getRequestMethod().equals("POST")) {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(ASSUMED_ROLE_KEYS.getBytes(StandardCharsets.UTF_8));
    } else {
      exchange.sendResponseHeaders(200, -1);
    }
    exchange.close();
  }

  @Test
  void unusableBackendsAreRejected() {
    StorageBackend hadoop = StorageBackend.newBuilder().setHdfs(HDFS.getDefaultInstance()).build();
    assertThatThrownBy(() -> Storages.open(hadoop)).hasMessageContaining("HDFS");
    StorageBackend missing =
        StorageBackend.newBuilder()
            .setLocal(Local.newBuilder().setPath(directory.resolve("none").toString()))
            .build();
    assertThatThrownBy(() -> Storages.open(missing))
        .hasMessageContaining("Io")
        .hasMessageContaining("NotFound");
  }
}
