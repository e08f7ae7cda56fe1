package io.rutile.rpc.http;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A fully received request. Its strings are decoded as UTF-8, which corrupts a binary key: read
 * those with {@link #queryBytes} and {@link #pathBytesAfter}.
 *
 * @param method upper case
 * @param path the decoded path, without the query
 * @param pathParameters values of the route's {@code {name}} segments
 * @param query decoded parameters, each with its values in order
 * @param headers the header values by lower-case name, including {@link #TARGET}
 */
public record HttpRequest(
    String method,
    String path,
    Map<String, String> pathParameters,
    Map<String, List<String>> query,
    Map<String, String> headers,
    byte[] body) {
  /** The HTTP/2-style pseudo-header that holds the path and query as received, still encoded. */
  public static final String TARGET = ":path";

  /** The value of a {@code {name}} segment of the route. */
  public String pathParameter(String name) {
    String value = pathParameters.get(name);
    if (value == null) {
      throw new IllegalArgumentException("the route of " + path + " has no {" + name + "}");
    }
    return value;
  }

  /** An integer path parameter. Any other value fails with status 400. */
  public long longPathParameter(String name) {
    return parseLong(name, pathParameter(name));
  }

  /** The first value of a query parameter. */
  public @Nullable String queryParameter(String name) {
    List<String> values = query.get(name);
    return values == null || values.isEmpty() ? null : values.getFirst();
  }

  public String queryParameter(String name, String defaultValue) {
    String value = queryParameter(name);
    return value == null ? defaultValue : value;
  }

  /** The first value of a query parameter as bytes; empty if there is none. */
  public byte[] queryBytes(String name) {
    List<String> values =
        new QueryStringDecoder(target(), StandardCharsets.ISO_8859_1).parameters().get(name);
    return values == null ? new byte[0] : values.getFirst().getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * The rest of the path after its fixed {@code prefix}, as bytes. Slashes are kept, and a plus
   * sign is a space, as in a query.
   */
  public byte[] pathBytesAfter(String prefix) {
    String encoded = new QueryStringDecoder(target()).rawPath().replaceFirst("^/+", "/");
    if (!(encoded + "/").startsWith(prefix + "/")) {
      throw new HttpException(400, "the path must start with " + prefix + "/");
    }
    return PercentEncoding.decode(
        encoded.substring(Math.min(prefix.length() + 1, encoded.length())));
  }

  private String target() {
    return Objects.requireNonNull(header(TARGET));
  }

  /** An integer query parameter. Any other non-empty value fails with status 400. */
  public long longQueryParameter(String name, long defaultValue) {
    String value = queryParameter(name);
    return value == null || value.isEmpty() ? defaultValue : parseLong(name, value);
  }

  public @Nullable String header(String lowerCaseName) {
    return headers.get(lowerCaseName);
  }

  public String bodyText() {
    return new String(body, StandardCharsets.UTF_8);
  }

  HttpRequest withPathParameters(Map<String, String> parameters) {
    return new HttpRequest(method, path, parameters, query, headers, body);
  }

  private static long parseLong(String name, String value) {
    try {
      return Long.parseLong(value);
    } catch (NumberFormatException e) {
      throw new HttpException(400, name + ": \"" + value + "\" is not an integer");
    }
  }
}
