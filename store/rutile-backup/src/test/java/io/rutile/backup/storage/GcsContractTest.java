package io.rutile.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.backup.storage.FaultyProxy.Fault;
import io.rutile.base.testing.Emulator;
import io.rutile.proto.backup.StorageBackend;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The storage contract on fake-gcs-server, as a service account. */
@Tag("night")
class GcsContractTest extends RemoteStorageContract {
  private static final String JSON = "Content-Type: application/json\r\n";

  @AutoClose private static Emulator server;
  @AutoClose private static FaultyProxy proxy;
  @AutoClose private static GoogleTokenService tokens;
  private static Path credentials;

  @BeforeAll
  static void start(@TempDir Path home) throws Exception {
    server = Emulator.gcs(home);
    server.send("POST", "/storage/v1/b", "{\"name\": \"backups\"}");
    proxy =
        new FaultyProxy(
            server.port(),
            target -> target.contains("prefix=") ? target + "&maxResults=" + PAGE_SIZE : target);
    tokens = new GoogleTokenService();
    credentials = Files.writeString(home.resolve("key.json"), tokens.serviceAccount());
  }

  private static StorageBackend backendAt(String path, String options) {
    return StorageUrl.parse(
        "gcs://" + path + "?endpoint=" + proxy.url() + "/storage/v1/&" + options, Map.of());
  }

  @Override
  StorageBackend backend(String prefix) {
    return backendAt("backups/" + prefix, "credentials-file=" + credentials);
  }

  @Override
  StorageBackend missingBackend() {
    return backendAt("missing", "credentials-file=" + credentials);
  }

  @Override
  FaultyProxy proxy() {
    return proxy;
  }

  private static Fault error(int status, String message) {
    return new Fault.Response(
        status,
        JSON,
        "{\"error\": {\"code\": %d, \"message\": \"%s\"}}".formatted(status, message));
  }

  @Override
  Fault throttled() {
    return error(429, "Too many requests");
  }

  /**
   * The token changes during these tests, so the error does not quote it. {@link
   * GcsCredentialsTest} covers that case.
   */
  @Override
  Fault expired() {
    return error(401, "The token has expired");
  }

  @Override
  String secret() {
    return GoogleTokenService.TOKEN;
  }

  @Test
  void aRejectedTokenIsReplaced() {
    storage.write("one", new byte[1]);
    int issued = tokens.requests().size();
    proxy.inject(0, 1, expired());
    storage.write("two", new byte[1]);
    assertThat(tokens.requests()).hasSize(issued + 1);
    assertThat(proxy.requests().getLast()).contains("Bearer " + secret() + (issued + 1));
  }

  @Test
  void anonymousUploadAppliesStorageClassAndAcl() throws Exception {
    String options = "storage-class=COLDLINE&predefined-acl=projectPrivate";
    try (ObjectStorage cold = Storages.open(backendAt("backups", options))) {
      cold.write("cold", new byte[1]);
    }
    assertThat(proxy.requests().getLast())
        .contains("predefinedAcl=projectPrivate")
        .doesNotContain("Authorization");
    assertThat(server.send("GET", "/storage/v1/b/backups/o/cold", "")).contains("COLDLINE");
  }

  @Test
  void uploadIsRetriedOnChecksumMismatch() {
    proxy.inject(0, 1, new Fault.Response(200, JSON, "{\"crc32c\": \"AAAAAA==\"}"));
    storage.write("meta", new byte[] {1});
    assertThat(storage.read("meta")).containsExactly(1);
  }

  @Test
  void rangeReadFailsIfTheServerIgnoresTheRange() {
    proxy.inject(0, 1, new Fault.Response(200, "", "whole"));
    assertThatThrownBy(() -> storage.read("log", 2, 2)).hasMessageContaining("ignored the range");
  }
}
