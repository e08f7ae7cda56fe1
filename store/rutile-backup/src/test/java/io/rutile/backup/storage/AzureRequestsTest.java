package io.rutile.backup.storage;

import static io.rutile.backup.storage.RemoteStorageContract.stackTrace;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tests what Azurite does not emulate: Entra identities and encryption options. The SDK's HTTP
 * client is replaced, so nothing here opens a connection. Loading the SDK is too slow for the
 * default suite.
 */
@Tag("night")
class AzureRequestsTest {
  private static final String ENDPOINT = "&endpoint=https://127.0.0.1:1/tester";

  private final List<String> tokenRequests = new CopyOnWriteArrayList<>();
  private final List<HttpRequest> uploads = new CopyOnWriteArrayList<>();
  private volatile boolean rejectTokenRequests;

  private ObjectStorage open(String options, Map<String, String> environment) {
    String url = "azure://backups/daily?account-name=tester" + options;
    return new AzureContainer(
        StorageUrl.parse(url, Map.of()).getAzureBlobStorage(),
        environment,
        request -> Mono.fromCallable(() -> handle(request)),
        Retries.DEFAULT);
  }

  private HttpResponse handle(HttpRequest request) {
    if (request.getUrl().getPath().contains("/backups/")) {
      uploads.add(request);
      return new Response(request, 201, "");
    }
    assertThat(request.getUrl().getPath()).endsWith("/token");
    String form = request.getBodyAsBinaryData().toString();
    tokenRequests.add(form);
    return rejectTokenRequests
        ? new Response(
            request,
            401,
            "{\"error\": \"invalid_client\", \"error_description\": \"expired: " + form + "\"}")
        : new Response(request, 200, "{\"access_token\": \"granted\", \"expires_in\": 3600}");
  }

  private static Map<String, String> identity(String variable, String value) {
    Map<String, String> environment = new HashMap<>(Map.of(variable, value));
    environment.put("AZURE_AUTHORITY_HOST", "https://127.0.0.1:1/");
    environment.put("AZURE_TENANT_ID", "tenant");
    environment.put("AZURE_CLIENT_ID", "client");
    return environment;
  }

  private String header(String name) {
    return uploads.getLast().getHeaders().getValue(HttpHeaderName.fromString(name));
  }

  @Test
  void aWorkloadExchangesItsTokenOnce(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("token"), "federated");
    try (ObjectStorage storage =
        open(ENDPOINT, identity("AZURE_FEDERATED_TOKEN_FILE", file.toString()))) {
      storage.write("one", new byte[1]);
      storage.write("two", new byte[1]);
    }
    assertThat(tokenRequests).singleElement().asString().contains("client_assertion=federated");
    assertThat(header("Authorization")).isEqualTo("Bearer granted");
  }

  @Test
  void anExpiredClientSecretIsDeniedWithoutBeingQuoted() {
    rejectTokenRequests = true;
    try (ObjectStorage storage = open(ENDPOINT, identity("AZURE_CLIENT_SECRET", "TOPSECRET"))) {
      Throwable failure = catchThrowable(() -> storage.exists("meta"));
      assertThat(failure).hasMessageContainingAll("PermissionDenied", "expired");
      assertThat(stackTrace(failure)).doesNotContain("TOPSECRET");
    }
    assertThat(tokenRequests.getFirst()).contains("client_secret=TOPSECRET");
    assertThat(uploads).isEmpty();
  }

  @Test
  void encryptionOptionsBecomeHeaders() {
    String options = ENDPOINT + "&account-key=a2V5";
    try (ObjectStorage storage = open(options + "&encryption-scope=vault", Map.of())) {
      storage.write("meta", new byte[1]);
    }
    assertThat(header("x-ms-encryption-scope")).isEqualTo("vault");
    try (ObjectStorage storage = open(options + "&encryption-key=" + "k".repeat(32), Map.of())) {
      storage.write("meta", new byte[1]);
    }
    assertThat(header("x-ms-encryption-key")).isEqualTo("a2tr".repeat(10) + "a2s=");
  }

  @ParameterizedTest
  @CsvSource({
    "'', https://tester.blob.core.windows.net/backups/",
    "https://tester.blob.example.test:443/, https://tester.blob.example.test/backups/",
    "https://backups.example.test, https://backups.example.test/backups/",
    "http://azurite.test:10000/tester/, http://azurite.test:10000/tester/backups/",
  })
  void containerNameIsAppendedToTheEndpoint(String endpoint, String expected) {
    try (ObjectStorage storage = open("&account-key=a2V5&endpoint=" + endpoint, Map.of())) {
      storage.write("meta", new byte[1]);
    }
    assertThat(uploads.getLast().getUrl().toString()).startsWith(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "&endpoint=http://127.0.0.1:1/tester, needs account-key",
    "&endpoint=https://tester.blob.example.test/path&account-key=a2V5, must have the form",
    "&access-tier=Warm&account-key=a2V5, access-tier",
  })
  void unusableOptionsAreRejected(String options, String problem) {
    assertThatThrownBy(() -> open(options, Map.of()))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(problem);
  }

  private static final class Response extends HttpResponse {
    private final int status;
    private final String body;
    private final HttpHeaders headers =
        new HttpHeaders().set(HttpHeaderName.fromString("x-ms-request-server-encrypted"), "true");

    Response(HttpRequest request, int status, String body) {
      super(request);
      this.status = status;
      this.body = body;
    }

    @Override
    public int getStatusCode() {
      return status;
    }

    @Override
    @Deprecated
    public String getHeaderValue(String name) {
      return headers.getValue(HttpHeaderName.fromString(name));
    }

    @Override
    public HttpHeaders getHeaders() {
      return headers;
    }

    @Override
    public Flux<ByteBuffer> getBody() {
      return getBodyAsByteArray().map(ByteBuffer::wrap).flux();
    }

    @Override
    public Mono<byte[]> getBodyAsByteArray() {
      return Mono.just(body.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public Mono<String> getBodyAsString() {
      return Mono.just(body);
    }

    @Override
    public Mono<String> getBodyAsString(Charset charset) {
      return getBodyAsString();
    }
  }
}
