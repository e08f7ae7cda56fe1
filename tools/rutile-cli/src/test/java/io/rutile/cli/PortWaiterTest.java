package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PortWaiterTest {
  @Test
  void theNewServerWaitsForTheOldOneToStop() throws Exception {
    CompletableFuture<Boolean> free = new CompletableFuture<>();
    try (ServerSocket old = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String url = "http://127.0.0.1:" + old.getLocalPort();
      Thread.ofVirtual()
          .start(() -> {
            try {
              PortWaiter.awaitFree(url);
              free.complete(old.isClosed());
            } catch (InterruptedException e) {
              free.completeExceptionally(e);
            }
          });
    }
    assertThat(free.get(60, TimeUnit.SECONDS))
        .as("the old server was closed before await returned")
        .isTrue();
  }
}
