package io.rutile.backup.kms;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A JSON service on a loopback port. */
final class MockService implements AutoCloseable {
  record Request(String path, Headers headers, String body) {
    JsonNode json() {
      return JsonMapper.shared().readTree(body);
    }
  }

  record Response(int status, Map<String, ?> json) {}

  private final HttpServer server;

  MockService(Function<Request, Response> handler) throws IOException {
    server =
        HttpServer.create(
            new InetSocketAddress("127.0.0.1", 0), 0, "/", exchange -> serve(exchange, handler));
    server.start();
  }

  private static void serve(HttpExchange exchange, Function<Request, Response> handler)
      throws IOException {
    try (exchange) {
      Headers headers = exchange.getRequestHeaders();
      InputStream body =
          "gzip".equals(headers.getFirst("Content-Encoding"))
              ? new GZIPInputStream(exchange.getRequestBody())
              : exchange.getRequestBody();
      Response response =
          handler.apply(
              new Request(
                  exchange.getRequestURI().getPath(),
                  headers,
                  new String(body.readAllBytes(), StandardCharsets.UTF_8)));
      byte[] json = JsonMapper.shared().writeValueAsBytes(response.json());
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(response.status(), json.length);
      exchange.getResponseBody().write(json);
    }
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
