package io.rutile.rpc.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectionLimitTest {
  private static final int LIMIT = 40;

  /**
   * A leaked connection either sends nothing, or sends only the HTTP/2 preface, like a gRPC
   * channel.
   */
  @ParameterizedTest
  @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  @ValueSource(strings = {"", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"})
  void leakedConnectionsAreClosedBeforeBusyAndNewOnes(String greeting) throws IOException {
    List<SocketChannel> leaked = new ArrayList<>();
    try (OnePortServer server =
            OnePortServer.builder()
                .maxConnections(LIMIT)
                .routes(new Router().get("/", _ -> HttpResponse.text(200, "#")))
                .start();
        Socket busy = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
      for (int i = 0; i < 3 * LIMIT; i++) {
        request(busy);
        leaked.add(SocketChannel.open(address));
        leaked.getLast().write(ByteBuffer.wrap(greeting.getBytes(US_ASCII)));
        leaked.getLast().configureBlocking(false);
      }

      do {
        request(busy);
      } while (leaked.stream().filter(ConnectionLimitTest::isOpen).count() >= LIMIT);
      try (Socket late = new Socket(address.getAddress(), address.getPort())) {
        request(late);
      }
    } finally {
      for (SocketChannel connection : leaked) {
        connection.close();
      }
    }
  }

  private static void request(Socket socket) throws IOException {
    socket.getOutputStream().write("GET / HTTP/1.1\r\nHost: test\r\n\r\n".getBytes(US_ASCII));
    for (int read = 0; read != '#'; read = socket.getInputStream().read()) {
      assertThat(read).as("the connection is open").isNotNegative();
    }
  }

  private static boolean isOpen(SocketChannel connection) {
    try {
      return connection.read(ByteBuffer.allocate(1024)) >= 0;
    } catch (IOException e) {
      return false;
    }
  }
}
