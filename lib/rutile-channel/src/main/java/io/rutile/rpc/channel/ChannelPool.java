package io.rutile.rpc.channel;

import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.rutile.base.clock.Clock;
import io.rutile.rpc.netty.DirectMemory;
import io.rutile.rpc.netty.EventLoops;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pool of gRPC channels by address ({@code host:port}), created on first use and kept until
 * {@link #closeChannels} or {@link #close()}. gRPC connects and reconnects as needed. The callbacks
 * of calls run on the channel's event loop, so they must not block. Thread-safe.
 */
public final class ChannelPool implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelPool.class);

  /**
   * The minimum interval between reconnects, so that a burst of rejected calls does not open one
   * connection per call.
   */
  private static final long RECONNECT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Wrong-server errors closer together than this count as one incident, which is logged once. */
  private static final long INCIDENT_GAP_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * gRPC keeps a call's messages for a transparent retry until the server responds. A stream that
   * gets no response, such as the liveness heartbeats, would keep 1 MB of them for hours.
   */
  private static final int RETRY_BUFFER_BYTES = 16 << 10;

  private static final long CLOSE_TIMEOUT_SECONDS = 5;

  /**
   * The connect timeout. With Netty's default of 30 s, a channel would keep trying a deleted pod's
   * IP address long after DNS has changed.
   */
  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;

  /**
   * The idle timeout of forwarding connections. A spike in clients leaves many connections open,
   * and keepalive pings are not sent on idle connections.
   */
  private static final int FORWARDING_IDLE_SECONDS = 30;

  static {
    UnresolvedNames.silence();
  }

  /** Resolves host names. */
  public interface Dns {
    InetAddress[] lookUp(String host) throws UnknownHostException;
  }

  private final ChannelOptions options;
  private final Dns dns;
  private final @Nullable EventLoops loops;
  private final ConcurrentHashMap<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final Map<String, Long> lastReconnectNanos = new ConcurrentHashMap<>();
  private final Map<String, Long> lastMismatchNanos = new ConcurrentHashMap<>();

  private final Set<Channel> sockets = ConcurrentHashMap.newKeySet();
  private volatile boolean directSendersAllowed;
  private volatile boolean forwarding;

  public ChannelPool(ChannelOptions options) {
    this(options, null);
  }

  /**
   * @param loops event loops shared with a server, which the caller closes; null to use gRPC's own
   */
  public ChannelPool(ChannelOptions options, @Nullable EventLoops loops) {
    this(options, loops, InetAddress::getAllByName);
  }

  public ChannelPool(ChannelOptions options, @Nullable EventLoops loops, Dns dns) {
    this.options = options;
    this.dns = dns;
    this.loops = loops;
  }

  /**
   * Creates a pool for forwarded calls, which their clients may pause. Transparent retries are
   * disabled, because gRPC would buffer an unlimited number of a client's empty messages for them.
   *
   * @param loops the event loops, as for the constructor; with gRPC's own loops, cancelled calls
   *     would stay queued behind a full socket
   */
  public static ChannelPool forForwarding(ChannelOptions options, EventLoops loops) {
    ChannelPool pool = new ChannelPool(options, loops);
    pool.forwarding = true;
    return pool;
  }

  /** The channel to {@code address}, which may carry a scheme ({@code http://host:port}). */
  public ManagedChannel channel(String address) {
    return channel(address, 0);
  }

  /** Returns one of several channels to the same address, identified by {@code number}. */
  public ManagedChannel channel(String address, int number) {
    return channel(address, Integer.toString(number));
  }

  /** Returns a channel to the address that is dedicated to one purpose. */
  public ManagedChannel channel(String address, String purpose) {
    String target = withoutScheme(address);
    ManagedChannel channel = channels.computeIfAbsent(target + '#' + purpose, key -> open(target));
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
    return channel;
  }

  /** The shared connection to a server; see {@link #channel(ServerTarget, String)}. */
  public io.grpc.Channel channel(ServerTarget target) {
    return channel(target, "");
  }

  /**
   * Returns a channel whose calls are accepted only by {@code target}. A call that reaches another
   * server fails with a {@link WrongServerException} as its cause, and the name is resolved again.
   */
  public io.grpc.Channel channel(ServerTarget target, String purpose) {
    return ClientInterceptors.intercept(
        channel(target.address(), target.storeId() + "#" + purpose),
        new IdentityCheck.ClientSide(target, this));
  }

  /** Reports that another server answered at the target's address, and reconnects. */
  public void onWrongServer(ServerTarget target, String reason) {
    long now = Clock.system().monotonicNanos();
    Long last = lastMismatchNanos.put(keyPrefix(target), now);
    if (last == null || now - last > INCIDENT_GAP_NANOS) {
      LOG.warn(
          "reached the wrong server at {}, resolving the address again: {}",
          target.address(),
          reason);
    }
    reconnect(target);
  }

  /**
   * Closes the target's established connections asynchronously, so that later calls resolve its
   * name again. Reconnects are rate-limited, and the channels stay usable. Calls in flight finish
   * on their old connection, since they may have reached the right server; the caller must end any
   * call that reached the wrong server.
   */
  public void reconnect(ServerTarget target) {
    String prefix = keyPrefix(target);
    long now = Clock.system().monotonicNanos();
    Long last = lastReconnectNanos.get(prefix);
    if (last != null && now - last < RECONNECT_INTERVAL_NANOS) {
      return;
    }
    lastReconnectNanos.put(prefix, now);
    channels.forEach((key, channel) -> {
      if (key.startsWith(prefix) && channel.getState(false) == ConnectivityState.READY) {
        channel.enterIdle();
      }
    });
  }

  /** Closes the channels to a removed server, cancelling their calls. */
  public void closeChannels(ServerTarget target) {
    String prefix = keyPrefix(target);
    lastReconnectNanos.remove(prefix);
    lastMismatchNanos.remove(prefix);
    channels.forEach((key, channel) -> {
      if (key.startsWith(prefix) && channels.remove(key, channel)) {
        channel.shutdownNow();
      }
    });
  }

  private static String keyPrefix(ServerTarget target) {
    return withoutScheme(target.address()) + '#' + target.storeId() + '#';
  }

  /** Enables {@link #directSender}. */
  public void allowDirectSenders() {
    directSendersAllowed = true;
  }

  /**
   * Returns a sender that bypasses gRPC, for a call that is the only one on its connection. No
   * thread may send on the call while this method runs, and afterwards only the sender's event loop
   * may.
   *
   * @return null while gRPC may still retry the call on another connection, or if the pool
   *     compresses, uses gRPC's own event loops or does not {@linkplain #allowDirectSenders allow}
   *     such senders
   */
  public @Nullable DirectSender directSender(ClientCall<?, ?> call) {
    if (!directSendersAllowed || options.gzip() != null) {
      return null;
    }
    Attributes transport = call.getAttributes();
    SocketAddress local = transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
    if (local == null) {
      return null;
    }
    for (Channel socket : sockets) {
      ChannelHandlerContext http2 = socket.pipeline().context(Http2ConnectionHandler.class);
      if (http2 != null
          && local.equals(socket.localAddress())
          && Objects.equals(
              transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), socket.remoteAddress())) {
        return new DirectSender(http2, ((Http2ConnectionHandler) http2.handler()).connection());
      }
    }
    return null;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The listener handles the future.
  private Channel track(Channel socket) {
    socket.pipeline().addFirst(new CancelledStreams());
    if (forwarding) {
      socket.pipeline().addFirst(new CopiedFrames.Installer());
    }
    sockets.add(socket);
    socket.closeFuture().addListener(closed -> sockets.remove(socket));
    return socket;
  }

  /** Strips {@code http://} or {@code https://} and a trailing slash. */
  public static String withoutScheme(String address) {
    int scheme = address.indexOf("://");
    String bare = scheme < 0 ? address : address.substring(scheme + 3);
    return bare.endsWith("/") ? bare.substring(0, bare.length() - 1) : bare;
  }

  @SuppressWarnings("deprecation") // The alternative registers a resolver for the whole JVM.
  private ManagedChannel open(String target) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(UnresolvedNames.TARGET)
            .nameResolverFactory(HostResolver.factory(target, dns))
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .directExecutor()
            .keepAliveTime(options.keepAliveMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(options.keepAliveTimeoutMillis(), TimeUnit.MILLISECONDS)
            .keepAliveWithoutCalls(
                false) // etcd, whose port PD shares, drops clients that ping while idle
            .perRpcBufferLimit(RETRY_BUFFER_BYTES)
            .flowControlWindow(options.windowBytes())
            .maxInboundMessageSize(options.maxMessageBytes());
    if (forwarding) {
      // Stores treat grpc-java's default user agent as Rutile's client, and respond in a form that
      // only that client understands.
      builder.disableRetry().userAgent("rutile-proxy");
      builder.idleTimeout(FORWARDING_IDLE_SECONDS, TimeUnit.SECONDS);
    }
    if (loops != null) {
      ChannelFactory<Channel> factory = new ReflectiveChannelFactory<>(loops.channelType());
      builder.eventLoopGroup(loops.group()).channelFactory(() -> track(factory.newChannel()));
    }
    if (DirectMemory.isServerProcess()) {
      builder.withOption(ChannelOption.ALLOCATOR, DirectMemory.serverAllocator());
    }
    if (options.ssl() == null) {
      builder.negotiationType(NegotiationType.PLAINTEXT);
    } else {
      builder.negotiationType(NegotiationType.TLS).sslContext(options.ssl());
    }
    if (options.gzip() != null) {
      builder.intercept(options.gzip());
    }
    return builder.build();
  }

  /** Closes all channels, cancelling their calls. */
  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    for (ManagedChannel channel : channels.values()) {
      try {
        channel.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
