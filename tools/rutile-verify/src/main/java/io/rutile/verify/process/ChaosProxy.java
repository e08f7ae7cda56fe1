package io.rutile.verify.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy in front of one server, which injects the faults set in {@link Links}. It looks up
 * who opened a connection only while some link has a fault. A lookup is costly, and servers that
 * reconnect after each timeout would otherwise keep a busy machine overloaded.
 *
 * <p>It runs one accept thread and two threads per connection. They are platform threads, because
 * finding a process blocks in {@code /proc}, which would stall every link that shares its carrier
 * thread.
 */
public final class ChaosProxy implements AutoCloseable {
  /** Names the process that opened a connection. */
  public interface Owners {
    String ownerOf(Socket accepted, long acceptedNanos);
  }

  private static final int CHUNK_BYTES = 64 * 1024;
  private static final int CONNECT_MILLIS = 2_000;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final String server;
  private volatile int serverPort;
  private final Links links;
  private final Owners owners;
  private final ServerSocket listener;
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  /**
   * @param port the port to listen on
   * @param server the server's name in {@code links}
   */
  public ChaosProxy(int port, String server, int serverPort, Links links, Owners owners) {
    this.server = server;
    this.serverPort = serverPort;
    this.links = links;
    this.owners = owners;
    try {
      this.listener = new ServerSocket(port, 128, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofPlatform().daemon().name("proxy-" + server).start(this::accept);
    links.onSet(this::cutConnections);
  }

  /**
   * Sends new connections to another port, as a changed DNS record does. Open connections are not
   * affected.
   */
  public void redirect(int port) {
    serverPort = port;
  }

  public void dropConnections() {
    connections.forEach(Connection::close);
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        Thread.ofPlatform().daemon().start(() -> open(client));
      } catch (IOException e) {
        if (!listener.isClosed()) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }

  private void open(Socket client) {
    Socket target = new Socket();
    try {
      target.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), serverPort), CONNECT_MILLIS);
      client.setTcpNoDelay(true);
      target.setTcpNoDelay(true);
    } catch (IOException e) {
      close(client, target);
      return;
    }
    Connection connection = new Connection(client, target);
    connections.add(connection);
    connection.awaitEndOfStall();
    if (connection.state() == Links.State.CUT) {
      connection.close();
      return;
    }
    Thread.ofPlatform().daemon().start(() -> connection.pump(client, target));
    connection.pump(target, client);
  }

  private static void close(Socket client, Socket target) {
    try (client;
        target) {
      // The empty body closes both sockets.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Closes the connections on cut links, including idle ones. */
  private void cutConnections() {
    for (Connection connection : connections) {
      if (connection.state() == Links.State.CUT) {
        connection.close();
      }
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    dropConnections();
  }

  private final class Connection {
    private final long acceptedNanos = System.nanoTime();
    private final Socket client;
    private final Socket target;
    private @Nullable String from;

    Connection(Socket client, Socket target) {
      this.client = client;
      this.target = target;
    }

    private synchronized String from() {
      if (from == null) {
        from = owners.ownerOf(client, acceptedNanos);
      }
      return from;
    }

    Links.State state() {
      return links.hasFaults() ? links.state(from(), server) : Links.State.PASS;
    }

    /** Copies one direction until an end closes or the link is cut; then both ends close. */
    void pump(Socket source, Socket sink) {
      byte[] chunk = new byte[CHUNK_BYTES];
      try {
        InputStream in = source.getInputStream();
        OutputStream out = sink.getOutputStream();
        int read = in.read(chunk);
        while (read >= 0) {
          applyLinkFaults();
          out.write(chunk, 0, read);
          read = in.read(chunk);
        }
      } catch (IOException e) {
        // One end has closed; the other is closed below.
      } finally {
        close();
      }
    }

    private void applyLinkFaults() {
      long delay = links.hasFaults() ? links.delayMillis(from(), server) : 0;
      if (delay > 0) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delay));
      }
      awaitEndOfStall();
    }

    void awaitEndOfStall() {
      while (state() == Links.State.STALL && !client.isClosed()) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }

    void close() {
      connections.remove(this);
      ChaosProxy.close(client, target);
    }
  }
}
