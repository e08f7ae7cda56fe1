package io.rutile.rpc.http;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * A response whose body is either in memory or streamed.
 *
 * @param headers the headers, excluding the framing headers, which are added when the response is
 *     sent
 * @param body empty when there is a {@code writer}
 */
public record HttpResponse(
    int status, Map<String, String> headers, byte[] body, @Nullable BodyWriter writer) {
  private static final String JSON = "application/json; charset=utf-8";

  /** Writes a body of any size on the handler's thread; writes block while the client is slow. */
  @FunctionalInterface
  public interface BodyWriter {
    void writeTo(OutputStream out) throws IOException;
  }

  public HttpResponse {
    headers = Map.copyOf(headers);
  }

  public HttpResponse(int status, Map<String, String> headers, byte[] body) {
    this(status, headers, body, null);
  }

  public static HttpResponse streamed(int status, Map<String, String> headers, BodyWriter writer) {
    return new HttpResponse(status, headers, new byte[0], writer);
  }

  /** Indented JSON that is sent while it is generated, for lists whose length is not bounded. */
  public static HttpResponse streamedJson(Consumer<JsonGenerator> content) {
    return streamed(
        200,
        Map.of("content-type", JSON),
        out -> {
          JsonGenerator json = IndentedJson.WRITER.createGenerator(out);
          content.accept(json);
          // Not in a finally block: after a failure, closing would make the truncated document look
          // complete.
          json.close();
        });
  }

  public static HttpResponse empty(int status) {
    return new HttpResponse(status, Map.of(), new byte[0]);
  }

  public static HttpResponse text(int status, String text) {
    return bytes(status, "text/plain; charset=utf-8", text.getBytes(StandardCharsets.UTF_8));
  }

  public static HttpResponse html(int status, String text) {
    return bytes(status, "text/html; charset=utf-8", text.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns {@code value} as indented JSON, as PD and TiKV do. A string becomes a JSON string. */
  public static HttpResponse json(int status, Object value) {
    return bytes(status, JSON, IndentedJson.WRITER.writeValueAsBytes(value));
  }

  public static HttpResponse json(Object value) {
    return json(200, value);
  }

  public static HttpResponse bytes(int status, String contentType, byte[] body) {
    return new HttpResponse(status, Map.of("content-type", contentType), body);
  }

  public HttpResponse withHeader(String name, String value) {
    Map<String, String> changed = new LinkedHashMap<>(headers);
    changed.put(name, value);
    return new HttpResponse(status, changed, body, writer);
  }
}
