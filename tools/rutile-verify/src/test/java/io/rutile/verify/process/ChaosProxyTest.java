package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class ChaosProxyTest {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();

  @Test
  void cuttingALinkClosesOnlyItsIdleAndNewConnections() throws IOException {
    Links links = new Links();
    int port = FreePorts.next();
    try (ServerSocket server = new ServerSocket(0, 8, HOST);
        ChaosProxy _ = new ChaosProxy(port, "b", server.getLocalPort(), links, (_, _) -> "a");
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

  @Test
  @EnabledOnOs(OS.LINUX)
  void ownersAreLookedUpAtTheFirstFaultInOneScan(@TempDir Path directory) throws IOException {
    ServerProcess thisProcess =
        new ServerProcess("a", false, directory, directory, ServerJvm.lightweight("64m")) {
          @Override
          public Optional<Long> pid() {
            return Optional.of(ProcessHandle.current().pid());
          }
        };
    AtomicInteger scans = new AtomicInteger();
    SocketOwners owners =
        new SocketOwners(() -> {
          scans.incrementAndGet();
          return List.of(thisProcess);
        });
    Links links = new Links();
    int port = FreePorts.next();
    try (ServerSocket server = new ServerSocket(0, 8, HOST);
        ChaosProxy _ = new ChaosProxy(port, "b", server.getLocalPort(), links, owners);
        Socket first = connect(port);
        Socket firstAccepted = server.accept();
        Socket second = connect(port);
        Socket secondAccepted = server.accept()) {
      firstAccepted.getOutputStream().write(1);
      secondAccepted.getOutputStream().write(2);
      assertThat(first.getInputStream().read()).isEqualTo(1);
      assertThat(second.getInputStream().read()).isEqualTo(2);
      assertThat(scans).hasValue(0);

      links.set("a", "b", Links.State.CUT);

      assertThat(first.getInputStream().read()).isEqualTo(-1);
      assertThat(second.getInputStream().read()).isEqualTo(-1);
      assertThat(scans).hasValue(1);
    }
  }

  private static Socket connect(int port) throws IOException {
    Socket socket = new Socket(HOST, port);
    socket.setSoTimeout(60_000);
    return socket;
  }
}
