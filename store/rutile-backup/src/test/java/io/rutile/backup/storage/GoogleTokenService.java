package io.rutile.backup.storage;

import com.google.api.client.http.HttpTransport;
import com.google.api.client.http.javanet.NetHttpTransport;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Stands in for Google's OAuth and STS endpoints on loopback, and makes credentials that use it.
 */
final class GoogleTokenService implements AutoCloseable {
  /** The prefix of each issued token, which ends with the number of the request. */
  static final String TOKEN = "TOPSECRET";

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private volatile boolean rejecting;

  GoogleTokenService() throws IOException {
    server.createContext("/token", this::handle);
    server.start();
  }

  private void handle(HttpExchange exchange) throws IOException {
    String request = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    requests.add(request);
    String body =
        rejecting
            ? """
            {"error": "invalid_grant", "error_description": "expired: %s"}
            """
                .formatted(request)
            : """
            {"access_token": "%s%d", "expires_in": 3600, "token_type": "Bearer",
             "issued_token_type": "urn:ietf:params:oauth:token-type:access_token"}
            """
                .formatted(TOKEN, requests.size());
    exchange.getResponseHeaders().add("Content-Type", "application/json");
    exchange.sendResponseHeaders(rejecting ? 400 : 200, 0);
    exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
    exchange.close();
  }

  /** Rejects all further requests, and quotes each one in its response. */
  void rejectRequests() {
    rejecting = true;
  }

  /** Returns the form body of each request. */
  List<String> requests() {
    return requests;
  }

  private String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/token";
  }

  String serviceAccount() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(1024);
    byte[] key = generator.generateKeyPair().getPrivate().getEncoded();
    return """
    {"type": "service_account", "client_id": "1", "client_email": "backup@example.test",
     "private_key_id": "1", "token_uri": "%s",
     "private_key": "-----BEGIN PRIVATE KEY-----\\n%s\\n-----END PRIVATE KEY-----\\n"}
    """
        .formatted(url(), Base64.getEncoder().encodeToString(key));
  }

  /** Reaches this service without TLS, whatever the scheme of the URL. */
  HttpTransport transport() {
    return new NetHttpTransport.Builder()
        .setConnectionFactory(_ -> (HttpURLConnection) URI.create(url()).toURL().openConnection())
        .build();
  }

  /** Workload identity federation. The library insists on https, so it needs {@link #transport}. */
  String externalAccount(Path tokenFile) {
    return """
    {"type": "external_account", "token_url": "%s", "credential_source": {"file": "%s"},
     "audience": "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/p/providers/k",
     "subject_token_type": "urn:ietf:params:oauth:token-type:jwt"}
    """
        .formatted(url().replace("http:", "https:"), tokenFile);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
