package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.rutile.base.testing.Emulator;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Moto's AWS KMS emulator. Clients reach it through a proxy, so that an outage can be simulated
 * without losing its keys.
 */
final class MotoKms implements AutoCloseable {
  static final String REGION = "us-east-1";

  private static final String HOST = "127.0.0.1";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Moto takes the service and the region from this header, and checks no signature. */
  private static final String AUTHORIZATION =
      "AWS4-HMAC-SHA256 Credential=test/20260101/" + REGION + "/kms/aws4_request";

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Emulator moto;
  private final HttpServer proxy;
  private volatile boolean down;

  MotoKms(Path directory) throws IOException {
    moto = Emulator.moto(directory);
    proxy = HttpServer.create(new InetSocketAddress(HOST, 0), 0, "/", this::forward);
    proxy.start();
  }

  String endpoint() {
    return "http://" + HOST + ":" + proxy.getAddress().getPort();
  }

  /** While the KMS is down, connections are closed without a response. */
  void setDown(boolean isDown) {
    down = isDown;
  }

  String createKey() throws IOException {
    return call("CreateKey", "{}").at("/KeyMetadata/KeyId").asString();
  }

  JsonNode call(String action, String json) throws IOException {
    HttpResponse<byte[]> response =
        send("TrentService." + action, AUTHORIZATION, json.getBytes(StandardCharsets.UTF_8));
    assertThat(response.statusCode()).as(action).isEqualTo(200);
    return JsonMapper.shared().readTree(response.body());
  }

  private void forward(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (down) {
        return;
      }
      HttpResponse<byte[]> response =
          send(
              exchange.getRequestHeaders().getFirst("X-Amz-Target"),
              exchange.getRequestHeaders().getFirst("Authorization"),
              exchange.getRequestBody().readAllBytes());
      exchange.sendResponseHeaders(response.statusCode(), response.body().length);
      exchange.getResponseBody().write(response.body());
    }
  }

  private HttpResponse<byte[]> send(String target, String authorization, byte[] body)
      throws IOException {
    try {
      return http.send(
          HttpRequest.newBuilder(URI.create(moto.url()))
              .timeout(TIMEOUT)
              .header("X-Amz-Target", target)
              .header("Authorization", authorization)
              .header("Content-Type", "application/x-amz-json-1.1")
              .POST(HttpRequest.BodyPublishers.ofByteArray(body))
              .build(),
          HttpResponse.BodyHandlers.ofByteArray());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }

  @Override
  public void close() {
    moto.close();
    proxy.stop(0);
    http.close();
  }
}
