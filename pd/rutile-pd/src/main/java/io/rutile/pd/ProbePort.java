package io.rutile.pd;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.ServerSocketChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the client port of a member that is being rebuilt, and closes each connection at once. A
 * TCP liveness probe passes, while readiness probes fail and clients try another member.
 * Thread-safe.
 */
final class ProbePort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ProbePort.class);

  private final Thread acceptor;

  ProbePort(URI url) {
    acceptor = Thread.ofPlatform().name("pd-probes").start(() -> accept(url));
  }

  private static void accept(URI url) {
    try (ServerSocketChannel port = ServerSocketChannel.open()) {
      port.bind(new InetSocketAddress(url.getHost(), Math.max(0, url.getPort())));
      while (true) {
        port.accept().close();
      }
    } catch (IOException e) {
      if (!Thread.currentThread().isInterrupted()) {
        LOG.warn("failed to respond to liveness probes during the rebuild", e);
      }
    }
  }

  @Override
  public void close() {
    acceptor.interrupt();
    try {
      acceptor.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
