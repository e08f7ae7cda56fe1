package io.rutile.cli;

import io.rutile.rpc.channel.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits for a server that is about to stop to release its port. */
final class PortWaiter {
  private static final Logger LOG = LoggerFactory.getLogger(PortWaiter.class);
  private static final long PAUSE_MILLIS = 50;

  private PortWaiter() {}

  /** Returns as soon as the URL's address can be bound. */
  static void awaitFree(String url) throws InterruptedException {
    HostPort address = HostPort.parse(url);
    CountDownLatch sleepLatch = new CountDownLatch(1);
    boolean warned = false;
    while (isTaken(address.host(), Math.max(0, address.port()))) {
      if (!warned) {
        LOG.atWarn()
            .addKeyValue("url", url)
            .log("address is still in use; stop the old server so that this one can replace it");
        warned = true;
      }
      sleepLatch.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private static boolean isTaken(String host, int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
      return false;
    } catch (IOException e) {
      return true;
    }
  }
}
