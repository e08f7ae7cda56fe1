package io.rutile.client;

import io.rutile.base.clock.Clock;
import io.rutile.base.tls.TlsFiles;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.rpc.BatchTransport;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.proto.keyspacepb.KeyspaceState;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.tls.TlsException;
import io.rutile.rpc.tls.TlsIdentity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Owns the threads and sockets of one client. */
final class Connection implements AutoCloseable {
  private static final int CPUS_PER_IO_THREAD = 4;
  private static final int MAX_IO_THREADS = 4;
  private static final int MAX_PORT = 65_535;

  /** How long closing waits for locks to be committed or released. */
  private static final Duration CLOSE_GRACE = Duration.ofSeconds(5);

  private final @Nullable TlsIdentity tls;
  private final EventLoops loops;
  private final ChannelPool channels;
  private final Cluster cluster;

  /**
   * @throws IllegalArgumentException for a malformed address or an unusable TLS file
   * @throws RequestException if PD cannot be reached
   */
  Connection(String endpoints, ClientOptions options) {
    List<String> addresses = parseEndpoints(endpoints, options.tls != null);
    tls = options.tls == null ? null : loadTls(options.tls);
    int threads = Runtime.getRuntime().availableProcessors() / CPUS_PER_IO_THREAD;
    loops = EventLoops.create("rutile-client", Math.max(1, Math.min(threads, MAX_IO_THREADS)));
    channels = new ChannelPool(ChannelOptions.of(tls), loops);
    try {
      PdClient pd =
          GrpcPdClient.connect(channels, addresses, Clock.system(), options.connectTimeout);
      cluster =
          new Cluster(channels, pd, Clock.system(), new BatchTransport(channels, loops), addresses);
    } catch (PdException e) {
      closeTransport();
      Kind kind =
          e.kind() == PdException.Kind.PERMISSION_DENIED ? Kind.PERMISSION_DENIED : Kind.TIMEOUT;
      throw new RequestException(kind, "cannot connect to PD: " + e.getMessage(), e);
    } catch (RuntimeException e) {
      closeTransport();
      throw e;
    }
  }

  private static TlsIdentity loadTls(TlsFiles files) {
    try {
      return TlsIdentity.load(files);
    } catch (TlsException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static List<String> parseEndpoints(String endpoints, boolean tls) {
    List<String> addresses = new ArrayList<>();
    for (String item : endpoints.split(",", -1)) {
      String endpoint = item.strip();
      if (endpoint.startsWith("https://") && !tls) {
        throw new IllegalArgumentException(
            "PD address " + endpoint + " needs TLS; set ClientOptions.withTls");
      }
      String address = ChannelPool.withoutScheme(endpoint);
      if (!isHostAndPort(address)) {
        throw new IllegalArgumentException(
            "invalid PD address \"" + endpoint + "\": expected HOST:PORT, such as 127.0.0.1:2379");
      }
      addresses.add(address);
    }
    return addresses;
  }

  private static boolean isHostAndPort(String address) {
    if (!address.matches("([\\w.-]+|\\[[\\p{XDigit}:.]+]):\\d{1,5}")) {
      return false;
    }
    int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    return port > 0 && port <= MAX_PORT;
  }

  Cluster cluster() {
    return cluster;
  }

  /** Looks up the ID of a keyspace. Fails unless the keyspace is enabled. */
  CompletableFuture<Integer> keyspaceId(String name, Duration timeout) {
    return cluster
        .callPd(pd -> pd.loadKeyspace(name), new Backoff(cluster, timeout))
        .handle((keyspace, failure) -> {
          if (failure != null) {
            Throwable cause = Futures.unwrap(failure);
            Kind kind = cause instanceof RequestException e ? e.kind() : Kind.REJECTED;
            throw new RequestException(
                kind, "cannot open keyspace \"" + name + "\": " + cause.getMessage(), cause);
          }
          if (keyspace.getState() != KeyspaceState.ENABLED) {
            throw new RequestException(
                Kind.REJECTED, "keyspace \"" + name + "\" is " + keyspace.getState());
          }
          return keyspace.getId();
        });
  }

  @Override
  public synchronized void close() {
    if (!cluster.isClosed()) {
      cluster.close(CLOSE_GRACE);
      cluster.pd().close();
      closeTransport();
    }
  }

  private void closeTransport() {
    channels.close();
    loops.close();
    if (tls != null) {
      tls.close();
    }
  }
}
