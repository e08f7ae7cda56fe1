package io.rutile.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.backup.storage.FaultyProxy.Fault;
import io.rutile.base.testing.Emulator;
import io.rutile.proto.backup.StorageBackend;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The storage contract on moto. */
@Tag("night")
class S3ContractTest extends RemoteStorageContract {
  @AutoClose private static Emulator moto;
  @AutoClose private static FaultyProxy proxy;

  @BeforeAll
  static void start(@TempDir Path home) throws Exception {
    moto = Emulator.moto(home);
    moto.send("PUT", "/backups", "");
    proxy =
        new FaultyProxy(
            moto.port(),
            target -> target.contains("list-type=2") ? target + "&max-keys=" + PAGE_SIZE : target);
  }

  private StorageBackend backendAt(String path) {
    String keys = "&access-key=tester&secret-access-key=password&session-token=" + secret();
    return StorageUrl.parse(
        "s3://" + path + "?region=us-east-1&endpoint=" + proxy.url() + keys, Map.of());
  }

  @Override
  StorageBackend backend(String prefix) {
    return backendAt("backups/" + prefix);
  }

  @Override
  StorageBackend missingBackend() {
    return backendAt("missing");
  }

  @Override
  FaultyProxy proxy() {
    return proxy;
  }

  private static Fault error(int status, String code, String message) {
    return new Fault.Response(
        status, "", "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>");
  }

  @Override
  Fault throttled() {
    return error(503, "SlowDown", "Too many requests");
  }

  @Override
  Fault expired() {
    return error(400, "ExpiredToken", secret() + " has expired");
  }

  @Override
  String secret() {
    return "TOPSECRET";
  }

  @Test
  void aFailedUploadIsAborted() throws Exception {
    Path large = file(randomBytes(LARGE_BYTES));
    proxy.inject(2, 1, error(403, "AccessDenied", "No more parts"));
    assertThatThrownBy(() -> storage.write("sst", large)).hasMessageContaining("part 2");
    assertThat(moto.send("GET", "/backups?uploads", "")).doesNotContain("<UploadId>");
  }
}
