package io.rutile.backup.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;

/** Error responses for mocks of S3. */
final class S3Errors {
  private S3Errors() {}

  static void reject(HttpExchange exchange, int status, String code) throws IOException {
    try (exchange) {
      boolean head = exchange.getRequestMethod().equals("HEAD");
      exchange.sendResponseHeaders(status, head ? -1 : 0);
      if (!head) {
        exchange
            .getResponseBody()
            .write(("<Error><Code>" + code + "</Code></Error>").getBytes(UTF_8));
      }
    }
  }
}
