package io.rutile.backup.kms;

import static io.rutile.backup.kms.KmsAssertions.SECRET;
import static io.rutile.backup.kms.KmsAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.util.Context;
import io.rutile.backup.kms.MockService.Request;
import io.rutile.backup.kms.MockService.Response;
import io.rutile.base.bytes.Bytes;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.engine.crypt.MasterKeySettings.Azure;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Mono;

/**
 * Tests Azure's libraries against mocks of Key Vault and Microsoft Entra. The libraries require
 * HTTPS URLs, so the transport redirects every request to the mock over plain HTTP.
 */
@Tag("night")
class AzureKmsTest {
  private static final String VAULT = "https://test.vault.localhost";
  private static final String TOKEN = SECRET + "-token";
  private static final String PASSWORD = SECRET + "-password";
  private static final Azure WITH_SECRET = principal(SECRET + "-right", "", "", "");

  private volatile String latestVersion = "v1";
  private volatile boolean vaultDown;
  private volatile boolean entraDown;
  private MockService service;

  @BeforeEach
  void start() throws IOException {
    service =
        new MockService(
            request -> request.path().startsWith("/keys/") ? vault(request) : entra(request));
  }

  @AfterEach
  void stop() {
    service.close();
  }

  @Test
  void onlyTheSameKeyUnwraps() {
    Kms.GeneratedKey key = kms("a", WITH_SECRET).generate();

    assertThat(key.plaintext()).hasSize(32);
    assertThat(key.wrapped().vendor()).isEqualTo("azure");
    assertThat(kms("a/v1", WITH_SECRET).unwrap(key.wrapped())).isEqualTo(key.plaintext());
    assertFails(Kind.REFUSED, () -> kms("b", WITH_SECRET).unwrap(key.wrapped()))
        .hasMessageContainingAll("Azure Key Vault refused to decrypt", "BadParameter");
  }

  @Test
  void dataKeyStillUnwrapsAfterVaultKeyRotation() {
    Kms.GeneratedKey key = kms("a", WITH_SECRET).generate();
    latestVersion = "v2";

    assertThat(kms("a", WITH_SECRET).unwrap(key.wrapped())).isEqualTo(key.plaintext());
    assertFails(Kind.REFUSED, () -> kms("a/v2", WITH_SECRET).unwrap(key.wrapped()));
  }

  @Test
  void outagesAndBadCredentialsAreNotReportedAsWrongKey() {
    assertFails(Kind.MISCONFIGURED, kms("a", principal(SECRET + "-wrong", "", "", ""))::generate)
        .hasMessageContaining("AADSTS7000215");
    vaultDown = true;
    assertFails(Kind.UNAVAILABLE, kms("a", WITH_SECRET)::generate).hasMessageContaining("503");
    entraDown = true;
    assertFails(Kind.UNAVAILABLE, kms("a", WITH_SECRET)::generate);
  }

  @Test
  void aCertificateIsReadFromAFileOrInline(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("client.pfx");
    List<String> keytool = new ArrayList<>();
    keytool.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    keytool.addAll(List.of("-genkeypair", "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN=a"));
    keytool.addAll(List.of("-keystore", file.toString(), "-storepass", PASSWORD));
    assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
    String inline = Base64.getEncoder().encodeToString(Files.readAllBytes(file));

    Kms.GeneratedKey key = kms("a", principal("", "", file.toString(), PASSWORD)).generate();

    assertThat(kms("a", principal("", inline, "", PASSWORD)).unwrap(key.wrapped()))
        .isEqualTo(key.plaintext());
    assertFails(Kind.MISCONFIGURED, kms("a", principal("", inline, "", SECRET))::generate)
        .hasMessageContaining("password was incorrect");
  }

  private Response entra(Request request) {
    if (entraDown) {
      return new Response(503, Map.of("error", "temporarily_unavailable"));
    }
    String form = URLDecoder.decode(request.body(), UTF_8);
    boolean authorized =
        request.path().equals("/tenant/oauth2/v2.0/token")
            && form.contains("https://vault.localhost/.default")
            && (form.contains("client_secret=" + WITH_SECRET.clientSecret())
                || form.contains("client_assertion="));
    return authorized
        ? new Response(200, Map.of("access_token", TOKEN, "expires_in", 3600))
        : new Response(
            401, Map.of("error", "invalid_client", "error_description", "AADSTS7000215: " + form));
  }

  private Response vault(Request request) {
    if (vaultDown) {
      return error(503, "ServiceUnavailable");
    }
    if (!("Bearer " + TOKEN).equals(request.headers().getFirst("Authorization"))) {
      return error(401, "Unauthorized");
    }
    List<String> path = List.of(request.path().substring(1).split("/"));
    String key = path.get(1) + "/" + (path.size() == 4 ? path.get(2) : latestVersion);
    byte[] name = key.getBytes(UTF_8);
    byte[] input = Base64.getUrlDecoder().decode(request.json().get("value").asString());
    boolean encrypt = path.getLast().equals("encrypt");
    if (!request.json().get("alg").asString().equals("RSA-OAEP-256")
        || !(encrypt || Bytes.startsWith(input, name))) {
      return error(400, "BadParameter");
    }
    byte[] output =
        encrypt ? Bytes.concat(name, input) : Arrays.copyOfRange(input, name.length, input.length);
    String value = Base64.getUrlEncoder().withoutPadding().encodeToString(output);
    return new Response(200, Map.of("kid", VAULT + "/keys/" + key, "value", value));
  }

  private static Response error(int status, String code) {
    return new Response(status, Map.of("error", Map.of("code", code, "message", "It failed.")));
  }

  private static Azure principal(String secret, String certificate, String path, String password) {
    return new Azure(VAULT, "tenant", "client", secret, certificate, path, password);
  }

  private Kms kms(String key, Azure azure) {
    MasterKeySettings settings =
        new MasterKeySettings(
            MasterKeySettings.KMS,
            "",
            "azure",
            key,
            "",
            "",
            MasterKeySettings.Aws.NONE,
            MasterKeySettings.Gcp.NONE,
            azure);
    return new CloudKms(
        settings,
        new AzureKms(settings, RedirectingClient::new, "https://login.localhost"),
        Duration.ofMinutes(2));
  }

  private final class RedirectingClient implements HttpClient {
    private final HttpClient jdk = AzureKms.jdkTransport();

    @Override
    public Mono<HttpResponse> send(HttpRequest request) {
      return jdk.send(redirected(request));
    }

    @Override
    public HttpResponse sendSync(HttpRequest request, Context context) {
      return jdk.sendSync(redirected(request), context);
    }

    private HttpRequest redirected(HttpRequest request) {
      return request.copy().setUrl(service.url() + request.getUrl().getFile());
    }
  }
}
