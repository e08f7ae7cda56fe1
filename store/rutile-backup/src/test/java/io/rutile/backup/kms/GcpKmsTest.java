package io.rutile.backup.kms;

import static io.rutile.backup.kms.KmsAssertions.SECRET;
import static io.rutile.backup.kms.KmsAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.backup.kms.MockService.Request;
import io.rutile.backup.kms.MockService.Response;
import io.rutile.base.bytes.Bytes;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKeySettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Google's libraries against a mock of Cloud KMS and of the OAuth token endpoint. */
@Tag("night")
class GcpKmsTest {
  private static final String KEYS = "projects/p/locations/global/keyRings/r/cryptoKeys/";
  private static final String VERSION = KEYS + "a/cryptoKeyVersions/1";
  private static final String TOKEN = SECRET + "-token";

  private final AtomicInteger throttled = new AtomicInteger();
  private volatile boolean accountDisabled;
  private volatile boolean corruptsResponses;
  private MockService service;
  private Path credentials;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException, GeneralSecurityException {
    service = new MockService(this::handle);
    KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
    rsa.initialize(2048);
    String key =
        Base64.getEncoder().encodeToString(rsa.generateKeyPair().getPrivate().getEncoded());
    Map<String, String> account =
        Map.of(
            "type", "service_account",
            "client_id", "1",
            "client_email", "store@example.invalid",
            "private_key_id", "1",
            "private_key", "-----BEGIN PRIVATE KEY-----\n" + key + "\n-----END PRIVATE KEY-----\n",
            "token_uri", service.url() + "/token");
    credentials =
        Files.write(directory.resolve("key.json"), JsonMapper.shared().writeValueAsBytes(account));
  }

  @AfterEach
  void stop() {
    service.close();
  }

  @Test
  void onlyTheSameKeyUnwraps() {
    Kms.GeneratedKey key = kms("a").generate();

    assertThat(key.plaintext()).hasSize(32);
    assertThat(key.wrapped().vendor()).isEqualTo("gcp");
    assertThat(key.wrapped().keyVersion()).isEqualTo(VERSION);
    assertThat(kms("a/").unwrap(key.wrapped())).isEqualTo(key.plaintext());
    assertFails(Kind.REFUSED, () -> kms("b").unwrap(key.wrapped()))
        .hasMessageContainingAll("Google Cloud KMS refused to decrypt", "ciphertext is invalid");
  }

  @Test
  void throttlingIsRetriedThenReportedAsUnavailable() {
    throttled.set(2);
    assertThat(kms("a").generate().plaintext()).hasSize(32);

    throttled.set(100);
    assertFails(Kind.UNAVAILABLE, kms("a")::generate).hasMessageContaining("Quota exceeded");
  }

  @Test
  void aCorruptResponseIsNotUsed() {
    corruptsResponses = true;

    assertFails(Kind.UNAVAILABLE, kms("a")::generate).hasMessageContaining("checksum");
  }

  @Test
  void badCredentialsAreReportedAsMisconfiguration() throws IOException {
    accountDisabled = true;
    assertFails(Kind.MISCONFIGURED, kms("a")::generate).hasMessageContaining("invalid_grant");

    Files.writeString(credentials, "{\"type\": \"" + SECRET + "\"}");
    assertFails(Kind.MISCONFIGURED, kms("a")::generate).hasMessageContaining("key.json is not");

    Files.delete(credentials);
    assertFails(Kind.MISCONFIGURED, kms("a")::generate).hasMessageContaining("no such file");
  }

  private Response handle(Request request) {
    if (request.path().equals("/token")) {
      return accountDisabled
          ? new Response(400, Map.of("error", "invalid_grant"))
          : new Response(200, Map.of("access_token", TOKEN, "expires_in", 3600));
    }
    if (!("Bearer " + TOKEN).equals(request.headers().getFirst("Authorization"))) {
      return error(401, "Request had invalid authentication credentials.");
    }
    if (throttled.getAndDecrement() > 0) {
      return error(429, "Quota exceeded.");
    }
    String[] keyAndMethod = request.path().substring(("/v1/" + KEYS).length()).split(":", 2);
    byte[] name = keyAndMethod[0].getBytes(UTF_8);
    String field = keyAndMethod[1].equals("encrypt") ? "plaintext" : "ciphertext";
    String text = request.json().get(field).asString();
    byte[] input = Base64.getUrlDecoder().decode(text.replace('+', '-').replace('/', '_'));
    if (!request.json().get(field + "Crc32c").asString().equals(crc(input))) {
      return error(400, "The checksum did not match.");
    }
    if (field.equals("plaintext")) {
      return result("ciphertext", Bytes.concat(name, input));
    }
    return Bytes.startsWith(input, name)
        ? result("plaintext", Arrays.copyOfRange(input, name.length, input.length))
        : error(400, "Decryption failed: the ciphertext is invalid.");
  }

  private Response result(String field, byte[] bytes) {
    String checksum = crc(bytes);
    bytes[0] ^= (byte) (corruptsResponses ? 1 : 0);
    return new Response(
        200,
        Map.of(
            field,
            Base64.getEncoder().encodeToString(bytes),
            field + "Crc32c",
            checksum,
            "name",
            VERSION));
  }

  private static Response error(int status, String message) {
    return new Response(status, Map.of("error", Map.of("code", status, "message", message)));
  }

  private static String crc(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return Long.toString(crc.getValue());
  }

  private Kms kms(String key) {
    return new CloudKms(
        new MasterKeySettings(
            MasterKeySettings.KMS,
            "",
            "gcp",
            KEYS + key,
            "",
            service.url(),
            MasterKeySettings.Aws.NONE,
            new MasterKeySettings.Gcp(credentials.toString()),
            MasterKeySettings.Azure.NONE));
  }
}
