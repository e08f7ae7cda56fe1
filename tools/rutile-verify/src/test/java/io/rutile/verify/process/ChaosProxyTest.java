package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class ChaosProxyTest {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();

  @Test
  void cuttingALinkClosesOnlyItsIdleAndNewConnections() throws IOException {
    Links links = new Links();
    int port = FreePorts.next();
    try (ServerSocket server = new ServerSocket(0, 8, HOST);
        ChaosProxy _ = new ChaosProxy(port, "b", server.getLocalPort(), links, _ -> "a");
        Socket client = connect(port);
        Socket accepted = server.accept()) {
      for (String other : new String[] {"c", "d"}) {
        links.set(other, "b", Links.State.CUT);
        accepted.getOutputStream().write(7);
        assertThat(client.getInputStream().read()).isEqualTo(7);
      }

      links.set("a", "b", Links.State.CUT);

      assertThat(client.getInputStream().read()).isEqualTo(-1);
      try (Socket later = connect(port)) {
        assertThat(later.getInputStream().read()).isEqualTo(-1);
      }
    }
  }

  private static Socket connect(int port) throws IOException {
    Socket socket = new Socket(HOST, port);
    socket.setSoTimeout(60_000);
    return socket;
  }
}
