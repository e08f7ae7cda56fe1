package io.rutile.rpc.channel;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a channel's address. It replaces gRPC's DNS resolver, which throws for names with
 * underscores and adds a 30 s cache to the JVM's. A malformed address fails the channel's calls, as
 * an unknown host does.
 *
 * <p>A deliberate reconnect starts a new resolver. If its first lookup fails, it uses the previous
 * result, so that a DNS outage does not cut off a server that is still reachable.
 *
 * <p>Owned by: the channel's synchronization context. Lookups run on its offload executor.
 */
final class HostResolver extends NameResolver {
  /** gRPC's default. */
  private static final int DEFAULT_PORT = 443;

  private final String address;
  private final ChannelPool.Dns dns;
  private final Args args;
  private final AtomicReference<InetAddress[]> lastIps;
  private @Nullable Listener2 listener;
  private boolean resolving;

  private HostResolver(
      String address, ChannelPool.Dns dns, Args args, AtomicReference<InetAddress[]> lastIps) {
    this.address = address;
    this.dns = dns;
    this.args = args;
    this.lastIps = lastIps;
  }

  /** Resolves {@code address}, whatever the channel's target is. */
  static Factory factory(String address, ChannelPool.Dns dns) {
    AtomicReference<InetAddress[]> lastIps = new AtomicReference<>(new InetAddress[0]);
    return new Factory() {
      @Override
      public NameResolver newNameResolver(URI target, Args args) {
        return new HostResolver(address, dns, args, lastIps);
      }

      @Override
      public String getDefaultScheme() {
        return "dns";
      }
    };
  }

  @Override
  public String getServiceAuthority() {
    return address;
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    resolve();
  }

  @Override
  public void refresh() {
    lastIps.set(new InetAddress[0]); // The connection to these addresses has failed.
    resolve();
  }

  private void resolve() {
    if (resolving || listener == null) {
      return;
    }
    resolving = true;
    Objects.requireNonNull(args.getOffloadExecutor())
        .execute(() -> {
          var result = ResolutionResult.newBuilder().setAddressesOrError(lookUp()).build();
          args.getSynchronizationContext().execute(() -> publish(result));
        });
  }

  private void publish(ResolutionResult result) {
    resolving = false;
    if (listener != null) {
      listener.onResult2(result);
    }
  }

  private StatusOr<List<EquivalentAddressGroup>> lookUp() {
    try {
      HostPort parsed = HostPort.parse(address);
      int port = parsed.port() < 0 ? DEFAULT_PORT : parsed.port();
      if (!parsed.host().contains("_")) { // the proxy detector cannot parse such names
        SocketAddress proxied =
            args.getProxyDetector()
                .proxyFor(InetSocketAddress.createUnresolved(parsed.host(), port));
        if (proxied != null) {
          return StatusOr.fromValue(List.of(new EquivalentAddressGroup(proxied)));
        }
      }
      return StatusOr.fromValue(
          Stream.of(ipsOf(parsed.host()))
              .map(ip -> new EquivalentAddressGroup(new InetSocketAddress(ip, port)))
              .toList());
    } catch (IOException | RuntimeException e) {
      return StatusOr.fromStatus(
          Status.UNAVAILABLE
              .withDescription("failed to resolve " + address + ": " + e.getMessage())
              .withCause(e));
    }
  }

  private InetAddress[] ipsOf(String host) throws UnknownHostException {
    try {
      InetAddress[] ips = dns.lookUp(host);
      lastIps.set(ips);
      return ips;
    } catch (UnknownHostException e) {
      InetAddress[] last = Objects.requireNonNull(lastIps.get());
      if (last.length == 0) {
        throw e;
      }
      return last;
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }
}
