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
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a channel's address. It replaces gRPC's DNS resolver, which throws for names with
 * underscores and adds a 30 s cache to the JVM's. A malformed address fails the channel's calls, as
 * an unknown host does.
 *
 * <p>Owned by: the channel's synchronization context. Lookups run on its offload executor.
 */
final class HostResolver extends NameResolver {
  /** gRPC's default. */
  private static final int DEFAULT_PORT = 443;

  private final String address;
  private final ChannelPool.Dns dns;
  private final Args args;
  private @Nullable Listener2 listener;
  private boolean resolving;

  private HostResolver(String address, ChannelPool.Dns dns, Args args) {
    this.address = address;
    this.dns = dns;
    this.args = args;
  }

  /** Resolves {@code address}, whatever the channel's target is. */
  static Factory factory(String address, ChannelPool.Dns dns) {
    return new Factory() {
      @Override
      public NameResolver newNameResolver(URI target, Args args) {
        return new HostResolver(address, dns, args);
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
    refresh();
  }

  @Override
  public void refresh() {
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
      InetAddress[] ips = dns.lookUp(parsed.host());
      return StatusOr.fromValue(
          Stream.of(ips)
              .map(ip -> new EquivalentAddressGroup(new InetSocketAddress(ip, port)))
              .toList());
    } catch (IOException | RuntimeException e) {
      return StatusOr.fromStatus(
          Status.UNAVAILABLE
              .withDescription("failed to resolve " + address + ": " + e.getMessage())
              .withCause(e));
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }
}
