package io.rutile.cli.pdctl;

import io.rutile.rpc.channel.HostPort;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * A minimal HTTP/1.0 client, and its response. Each request has its own connection, so the response
 * ends when the connection closes. The JDK's clients take longer to load than a short command takes
 * to run.
 */
record HttpCall(int status, String body) {
  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
  private static final int READ_TIMEOUT_MILLIS = 30_000;

  /**
   * @param allowFollower asks the PD member to answer locally, even if there is no leader
   * @param tls the client certificate and trusted CAs, for https
   * @throws IOException if the server is unreachable, or its response is invalid or truncated
   */
  static HttpCall send(
      String method,
      URI url,
      @Nullable String json,
      boolean allowFollower,
      @Nullable SSLContext tls)
      throws IOException {
    try (Socket socket = connect(url, tls)) {
      socket.setSoTimeout(READ_TIMEOUT_MILLIS);
      byte[] body = json == null ? new byte[0] : json.getBytes(StandardCharsets.UTF_8);
      String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
      String head =
          method
              + " "
              + (url.getRawPath().isEmpty() ? "/" : url.getRawPath())
              + query
              + " HTTP/1.0\r\nHost: "
              + url.getRawAuthority()
              + (allowFollower ? "\r\nPD-Allow-follower-handle: true" : "")
              + "\r\nContent-Type: application/json\r\nContent-Length: "
              + body.length
              + "\r\n\r\n";
      OutputStream out = socket.getOutputStream();
      out.write(head.getBytes(StandardCharsets.US_ASCII));
      out.write(body);
      out.flush();
      return parse(socket.getInputStream().readAllBytes());
    }
  }

  private static Socket connect(URI url, @Nullable SSLContext tls) throws IOException {
    boolean secure = url.getScheme().equals("https");
    HostPort server = HostPort.parse(url.getRawAuthority());
    int port = server.port() >= 0 ? server.port() : secure ? 443 : 80;
    Socket plain = new Socket();
    try {
      plain.connect(new InetSocketAddress(server.host(), port), CONNECT_TIMEOUT_MILLIS);
      return secure ? startTls(plain, server.host(), port, tls) : plain;
    } catch (IOException | RuntimeException e) {
      plain.close();
      throw e;
    }
  }

  private static Socket startTls(Socket plain, String host, int port, @Nullable SSLContext tls)
      throws IOException {
    SSLContext context = tls == null ? defaultContext() : tls;
    SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(plain, host, port, true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS"); // Verify the host name.
    socket.setSSLParameters(parameters);
    return socket;
  }

  private static SSLContext defaultContext() throws IOException {
    try {
      return SSLContext.getDefault();
    } catch (NoSuchAlgorithmException e) {
      throw new IOException(e);
    }
  }

  private static HttpCall parse(byte[] response) throws IOException {
    int start = bodyStart(response);
    String[] head = new String(response, 0, start, StandardCharsets.US_ASCII).split("\r\n");
    if (!head[0].matches("HTTP/1\\.[01] \\d{3}( .*)?")) {
      throw new IOException("the response is not valid HTTP");
    }
    for (String header : head) {
      int colon = header.indexOf(':');
      if (colon > 0
          && header.substring(0, colon).equalsIgnoreCase("Content-Length")
          && Long.parseLong(header.substring(colon + 1).trim()) > response.length - start) {
        throw new IOException("the response was truncated");
      }
    }
    return new HttpCall(
        Integer.parseInt(head[0].substring(9, 12)),
        new String(response, start, response.length - start, StandardCharsets.UTF_8));
  }

  private static int bodyStart(byte[] response) throws IOException {
    for (int i = 3; i < response.length; i++) {
      if (response[i] == '\n' && response[i - 1] == '\r' && response[i - 2] == '\n') {
        return i + 1;
      }
    }
    throw new IOException(
        response.length == 0
            ? "the server closed the connection"
            : "the response is not valid HTTP");
  }
}
