package io.rutile.verify.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.HttpServer;
import io.rutile.rpc.http.Router;
import io.rutile.rpc.netty.EventLoops;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;

/** Fuzzes HTTP request targets. Each must get a response, and never a 5xx. */
final class HttpTarget implements FuzzTarget {
  /** Generous, because Jazzer instruments the server's classes during the first request. */
  private static final int TIMEOUT_MILLIS = 60_000;

  private final EventLoops loops = EventLoops.create("fuzz-http", 1);
  private final HttpServer server;

  HttpTarget() {
    Router router =
        new Router()
            .get(
                "/pd/api/v1/store/{id}",
                request ->
                    HttpResponse.text(
                        200,
                        request.longPathParameter("id")
                            + request.queryParameter("key", "")
                            + request.longQueryParameter("limit", 16)));
    server = HttpServer.start(loops, "127.0.0.1", 0, router, null);
  }

  @Override
  public String name() {
    return "http";
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(
        "/pd/api/v1/store/1?key=%7A%00a&limit=5".getBytes(ISO_8859_1),
        "/pd/api/v1/store/1?key=a+b&key=c;limit=".getBytes(ISO_8859_1),
        "http://host/pd/api/v1/store/%31#x".getBytes(ISO_8859_1));
  }

  @Override
  public void check(byte[] input) {
    // A line break would begin the headers.
    String target = new String(input, ISO_8859_1).replace('\r', '_').replace('\n', '_');
    String request = "GET " + target + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      String response = new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
      assertThat(response).matches("(?s)HTTP/1\\.[01] [234]\\d\\d .*");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    server.close();
    loops.close();
  }
}
