package io.rutile.server.join;

import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A minimal HTTP client for the JSON endpoints of other servers in the cluster. */
public final class JsonHttpClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final int OK = 200;

  private JsonHttpClient() {}

  /**
   * @param address the server's address, with or without a scheme
   * @param tls the client identity, or null without TLS
   * @throws IOException if the request fails
   */
  static JsonNode read(String address, String path, @Nullable TlsIdentity tls) throws IOException {
    return send("GET", address, path, tls);
  }

  /** Like {@link #read}, with any HTTP method. */
  public static JsonNode send(String method, String address, String path, @Nullable TlsIdentity tls)
      throws IOException {
    HttpClient.Builder builder = HttpClient.newBuilder().connectTimeout(TIMEOUT);
    if (tls != null) {
      builder.sslContext(tls.httpClientContext());
    }
    String scheme = tls == null ? "http://" : "https://";
    String url = (address.contains("://") ? address : scheme + address) + path;
    try (HttpClient client = builder.build()) {
      HttpRequest request =
          HttpRequest.newBuilder(HostPort.httpUri(url))
              .method(method, HttpRequest.BodyPublishers.noBody())
              .timeout(TIMEOUT)
              .build();
      HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
      if (response.statusCode() != OK) {
        throw new IOException("unexpected HTTP status " + response.statusCode());
      }
      return JsonMapper.shared().readTree(response.body());
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid address", e);
    } catch (JacksonException e) {
      throw new IOException("failed to parse the response", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
