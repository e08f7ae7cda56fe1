package io.rutile.backup.kms;

import com.azure.core.credential.TokenCredential;
import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpPipeline;
import com.azure.core.http.HttpPipelineBuilder;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.core.http.policy.BearerTokenAuthenticationPolicy;
import com.azure.core.http.policy.ExponentialBackoff;
import com.azure.core.http.policy.RetryPolicy;
import com.azure.core.util.Context;
import io.rutile.base.clock.Randoms;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.engine.crypt.WrappedKey;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * An RSA key in Azure Key Vault, used with RSA-OAEP-256 as in TiKV.
 *
 * <p>Only the key version that produced a ciphertext can decrypt it, and the ciphertext does not
 * identify that version. So we store the version; otherwise a rotation in the vault would make the
 * data unreadable. Azure's {@code CryptographyClient} drops the version from the response, which is
 * why the encrypt and decrypt requests go through the SDK's pipeline directly. Immutable.
 */
final class AzureKms implements Kms {
  private static final String API_VERSION = "7.4";
  private static final Pattern VERSIONED_KEY = Pattern.compile(".*/keys/[^/]+/(\\p{Alnum}+)");
  private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(10);
  private static final int RETRIES = 2;

  private final MasterKeySettings.Azure azure;
  private final Supplier<HttpClient> transport;
  private final @Nullable String authorityHost;
  private final String keyName;

  /** Empty for the latest version. */
  private final String keyVersion;

  AzureKms(MasterKeySettings settings) {
    this(settings, AzureKms::jdkTransport, null);
  }

  /**
   * @param authorityHost the Microsoft Entra host; if null, {@code AZURE_AUTHORITY_HOST} or else
   *     the public cloud's host
   */
  AzureKms(
      MasterKeySettings settings, Supplier<HttpClient> transport, @Nullable String authorityHost) {
    this.azure = settings.azure();
    this.transport = transport;
    this.authorityHost = authorityHost;
    String[] nameAndVersion = settings.keyId().split("/", 2);
    this.keyName = nameAndVersion[0];
    this.keyVersion = nameAndVersion.length > 1 ? nameAndVersion[1] : "";
  }

  static HttpClient jdkTransport() {
    return new JdkHttpClientBuilder()
        .connectionTimeout(SOCKET_TIMEOUT)
        .responseTimeout(SOCKET_TIMEOUT)
        .readTimeout(SOCKET_TIMEOUT)
        .build();
  }

  @Override
  public String vendor() {
    return "azure";
  }

  @Override
  public GeneratedKey generate() {
    byte[] key = new byte[MasterKey.KEY_BYTES];
    Randoms.secure().nextBytes(key);
    JsonNode result = call(keyVersion, "encrypt", key);
    Matcher id = VERSIONED_KEY.matcher(result.path("kid").asString(""));
    if (!id.matches()) {
      throw new KmsException(Kind.UNAVAILABLE, "the response names no key version");
    }
    return new GeneratedKey(key, new WrappedKey(vendor(), value(result), id.group(1)));
  }

  /**
   * Decrypts a key. A configured key version takes precedence over the stored version, so that
   * changing the setting works like any other key rotation.
   */
  @Override
  public byte[] unwrap(WrappedKey key) {
    String version = keyVersion.isEmpty() ? key.keyVersion() : keyVersion;
    if (!version.matches("\\p{Alnum}*")) {
      throw new KmsException(Kind.REFUSED, "the stored key version is invalid");
    }
    return value(call(version, "decrypt", key.ciphertext()));
  }

  private static byte[] value(JsonNode result) {
    byte[] value = Base64.getUrlDecoder().decode(result.path("value").asString(""));
    if (value.length == 0) {
      throw new KmsException(Kind.UNAVAILABLE, "the response has no value");
    }
    return value;
  }

  private JsonNode call(String version, String operation, byte[] input) {
    URI vault = vault();
    String key = version.isEmpty() ? keyName : keyName + "/" + version;
    URI url = vault.resolve("/keys/" + key + "/" + operation + "?api-version=" + API_VERSION);
    String value = Base64.getUrlEncoder().withoutPadding().encodeToString(input);
    HttpRequest request =
        new HttpRequest(HttpMethod.POST, url.toString())
            .setHeader(HttpHeaderName.CONTENT_TYPE, "application/json")
            .setBody(
                JsonMapper.shared()
                    .writeValueAsBytes(Map.of("alg", "RSA-OAEP-256", "value", value)));
    try (HttpResponse response = pipeline(vault).sendSync(request, Context.NONE)) {
      JsonNode body = parse(response.getBodyAsBinaryData().toBytes());
      if (response.getStatusCode() != 200) {
        throw Failures.ofService(
            response.getStatusCode(),
            body.at("/error/code").asString("") + ": " + body.at("/error/message").asString(""));
      }
      return body;
    } catch (RuntimeException e) {
      throw AzureCredentials.failure(e).orElseThrow(() -> e);
    }
  }

  /**
   * Ignores a body that is not JSON. The parser's message could quote the key, and a proxy's error
   * page is not useful.
   */
  private static JsonNode parse(byte[] body) {
    try {
      return JsonMapper.shared().readTree(body);
    } catch (JacksonException e) {
      return JsonMapper.shared().missingNode();
    }
  }

  /**
   * Returns the vault's URL. BR passes its option {@code AZURE_VAULT_NAME} unchanged, and that may
   * be just a name.
   */
  private URI vault() {
    String url = azure.keyvaultUrl();
    return URI.create(url.contains("://") ? url : "https://" + url + ".vault.azure.net");
  }

  private HttpPipeline pipeline(URI vault) {
    HttpClient http = transport.get();
    TokenCredential credential = AzureCredentials.of(azure, http, authorityHost);
    // Each cloud has its own audience, which is the domain of its vaults.
    String host = vault.getHost();
    String scope = "https://" + host.substring(host.indexOf('.') + 1) + "/.default";
    return new HttpPipelineBuilder()
        .httpClient(http)
        .policies(
            new RetryPolicy(
                new ExponentialBackoff(RETRIES, Duration.ofMillis(100), Duration.ofSeconds(2))),
            new BearerTokenAuthenticationPolicy(credential, scope))
        .build();
  }
}
