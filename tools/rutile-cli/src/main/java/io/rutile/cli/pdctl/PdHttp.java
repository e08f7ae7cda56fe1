package io.rutile.cli.pdctl;

import io.rutile.base.text.Causes;
import io.rutile.base.text.Texts;
import io.rutile.base.tls.TlsFiles;
import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.http.IndentedJson;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A client of PD's HTTP API. It uses the first of the given addresses that responds. */
public final class PdHttp implements AutoCloseable {
  private static final int OK = 200;

  private final List<String> addresses;
  private final @Nullable TlsIdentity identity;

  /**
   * @param addresses a comma-separated list of {@code https://host:port}; the scheme is optional
   * @param tls the client certificate and trusted CAs, or null for plaintext
   * @throws io.rutile.rpc.tls.TlsException if a file is missing or malformed
   */
  public PdHttp(String addresses, @Nullable TlsFiles tls) {
    String scheme = tls == null ? "http://" : "https://";
    this.addresses =
        List.of(addresses.split(",")).stream()
            .map(String::trim)
            .filter(address -> !address.isEmpty())
            .map(address -> address.contains("://") ? address : scheme + address)
            .toList();
    this.identity = tls == null ? null : TlsIdentity.load(tls);
  }

  /** Percent-encodes a path segment or query value. */
  static String encode(Object part) {
    return URLEncoder.encode(String.valueOf(part), StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Sends a GET and returns the response as indented JSON. */
  String get(String path) {
    return prettyPrint(send("GET", path, null));
  }

  /** Like {@link #get}, but served by the member itself, so it works while PD has no leader. */
  String getFromMember(String path) {
    return prettyPrint(exchange("GET", path, null, true));
  }

  public JsonNode getJson(String path) {
    return JsonMapper.shared().readTree(send("GET", path, null));
  }

  /**
   * @param body the request body, which is serialized as JSON
   */
  public String post(String path, Object body) {
    return formatSuccess(send("POST", path, body));
  }

  /**
   * Sends a request and returns the raw response body.
   *
   * @param body the request body, which is serialized as JSON; null for none
   * @throws PdCtlException if PD rejects the request or is unreachable
   */
  public String send(String method, String path, @Nullable Object body) {
    return exchange(
        method, path, body == null ? null : JsonMapper.shared().writeValueAsString(body), false);
  }

  public String delete(String path) {
    return formatSuccess(send("DELETE", path, null));
  }

  static String prettyPrint(String json) {
    if (json.startsWith("{\n") || json.startsWith("[\n")) {
      return json.strip(); // PD already indents most responses.
    }
    try {
      return IndentedJson.WRITER.writeValueAsString(JsonMapper.shared().readTree(json));
    } catch (JacksonException e) {
      return json.strip();
    }
  }

  /** Formats PD's response to a change, usually a JSON string, as a success message. */
  static String formatSuccess(String response) {
    try {
      JsonNode node = JsonMapper.shared().readTree(response);
      return node.isString() ? "Success! " + node.asString() : prettyPrint(response);
    } catch (JacksonException e) {
      return "Success!";
    }
  }

  private String exchange(
      String method, String path, @Nullable String body, boolean allowFollower) {
    SSLContext context = identity == null ? null : identity.httpClientContext();
    String failure = "no PD address given";
    for (String address : addresses) {
      try {
        HttpCall call = HttpCall.send(method, url(address, path), body, allowFollower, context);
        if (call.status() == OK) {
          return call.body();
        }
        throw new PdCtlException(Texts.format("[%d] %s", call.status(), call.body().strip()));
      } catch (IOException e) {
        failure = "cannot reach PD at " + address + ": " + Causes.describe(e);
      }
    }
    throw new PdCtlException(failure);
  }

  private static URI url(String address, String path) {
    try {
      URI url = new URI(address + path);
      if (address.matches("https?://.+")) {
        HostPort.parse(address);
        return url;
      }
    } catch (URISyntaxException | IllegalArgumentException e) {
      // Reported below: the whole address is more helpful than a position in it.
    }
    throw new PdCtlException("invalid PD address: " + address);
  }

  @Override
  public void close() {
    if (identity != null) {
      identity.close();
    }
  }
}
