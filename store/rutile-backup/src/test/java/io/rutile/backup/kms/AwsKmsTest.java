package io.rutile.backup.kms;

import static io.rutile.backup.kms.KmsAssertions.SECRET;
import static io.rutile.backup.kms.KmsAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.backup.kms.MockService.Response;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.engine.crypt.WrappedKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;

/** Tests the AWS KMS failures that the moto emulator does not produce. */
@Tag("night")
class AwsKmsTest {
  private static final MasterKeySettings.Aws KEYS =
      new MasterKeySettings.Aws(SECRET + "-id", SECRET + "-key");

  private volatile String aliasTarget = "old";
  private volatile String wrongKeyCode = "IncorrectKeyException";

  @ParameterizedTest
  @CsvSource({
    "400, IncorrectKeyException, REFUSED",
    "400, DisabledException, REFUSED",
    "400, ThrottlingException, UNAVAILABLE",
    "500, KeyUnavailableException, UNAVAILABLE"
  })
  void errorsIncludeTheCodeButNotTheCredentials(int status, String code, Kind kind)
      throws IOException {
    try (MockService service =
        new MockService(request -> {
          String echo = request.headers().getFirst("Authorization");
          return new Response(status, Map.of("__type", code, "message", echo));
        })) {
      Kms kms = new CloudKms(settings(service.url()));

      assertFails(kind, () -> kms.unwrap(new WrappedKey("AWS", new byte[8], "")))
          .hasMessageContainingAll("AWS KMS", "alias/test", code, "Credential=xxxxxx");
    }
  }

  @Test
  void unresponsiveServiceTimesOutAsUnavailable() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {
      MasterKeySettings settings = settings("http://127.0.0.1:" + silent.getLocalPort());
      Kms kms = new CloudKms(settings, new AwsKms(settings), Duration.ofSeconds(1));

      assertFails(Kind.UNAVAILABLE, kms::generate).hasMessageContaining("no answer in 1 s");
    }
  }

  @ParameterizedTest
  @CsvSource({"IncorrectKeyException", "AccessDeniedException"})
  void repointedAliasStillUnwrapsOldDataKeys(String code) throws IOException {
    wrongKeyCode = code;
    try (MockService service = new MockService(this::handle)) {
      Kms kms = new CloudKms(settings(service.url()));
      Kms.GeneratedKey old = kms.generate();
      aliasTarget = "new";

      assertThat(kms.unwrap(old.wrapped())).isEqualTo(old.plaintext());
      assertThat(old.wrapped().keyVersion()).isEqualTo("old");
      assertThat(kms.generate().wrapped().keyVersion()).isEqualTo("new");
      Kms byId = new CloudKms(settings(service.url(), "new", KEYS));
      assertFails(Kind.REFUSED, () -> byId.unwrap(old.wrapped()));
    }
  }

  @Test
  void aFailedCredentialLookupIsRetried() throws IOException {
    AtomicInteger lookups = new AtomicInteger();
    AwsCredentialsProvider flaky =
        () -> {
          if (lookups.incrementAndGet() == 1) {
            throw SdkClientException.create("the metadata service timed out");
          }
          return AwsBasicCredentials.create("id", "key");
        };
    try (MockService service = new MockService(this::handle)) {
      Kms kms = new AwsKms(settings(service.url(), "old", MasterKeySettings.Aws.NONE), flaky);

      assertThat(kms.generate().plaintext()).hasSize(32);
      assertThat(lookups).hasValue(2);
    }
  }

  /**
   * The mock's ciphertext is just the key ID. Decrypt checks that ID only if the request names a
   * key.
   */
  private Response handle(MockService.Request request) {
    String key = request.json().path("KeyId").asString("").replace("alias/test", aliasTarget);
    String ciphertext = Base64.getEncoder().encodeToString(key.getBytes(UTF_8));
    String given = request.json().path("CiphertextBlob").asString(ciphertext);
    return key.isEmpty() || given.equals(ciphertext)
        ? new Response(
            200, Map.of("KeyId", key, "CiphertextBlob", given, "Plaintext", new byte[32]))
        : new Response(400, Map.of("__type", wrongKeyCode));
  }

  private static MasterKeySettings settings(String endpoint) {
    return settings(endpoint, "alias/test", KEYS);
  }

  private static MasterKeySettings settings(
      String endpoint, String keyId, MasterKeySettings.Aws keys) {
    return new MasterKeySettings(
        MasterKeySettings.KMS,
        "",
        "aws",
        keyId,
        "us-east-1",
        endpoint,
        keys,
        MasterKeySettings.Gcp.NONE,
        MasterKeySettings.Azure.NONE);
  }
}
