package io.rutile.rpc.channel;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.rutile.rpc.netty.EventLoops;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Channels by address ({@code host:port}), made on first use and kept until {@link #close()}. gRPC
 * connects and reconnects underneath. Callbacks of calls run on the channel's event loop, so they
 * must not block. Safe for use by any thread.
 */
public final class ChannelPool implements AutoCloseable {
  /**
   * gRPC keeps a call's messages for a transparent retry until the server responds. A stream that
   * gets no response, such as the liveness heartbeats, would keep 1 MB of them for hours.
   */
  private static final int RETRY_BUFFER_BYTES = 16 << 10;

  private static final long CLOSE_SECONDS_MAX = 5;

  private final ChannelOptions options;
  private final @Nullable EventLoops loops;
  private final ConcurrentHashMap<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  public ChannelPool(ChannelOptions options) {
    this(options, null);
  }

  /**
   * @param loops threads to share with a server, which stay the caller's to close; null for gRPC's
   *     own
   */
  public ChannelPool(ChannelOptions options, @Nullable EventLoops loops) {
    this.options = options;
    this.loops = loops;
  }

  /** The channel to {@code address}, which may carry a scheme ({@code http://host:port}). */
  public ManagedChannel channel(String address) {
    return channel(address, 0);
  }

  /** One of several connections to the same address, told apart by {@code number}. */
  public ManagedChannel channel(String address, int number) {
    String target = withoutScheme(address);
    ManagedChannel channel = channels.computeIfAbsent(target + '#' + number, key -> open(target));
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
    return channel;
  }

  /** Strips {@code http://} or {@code https://} and a trailing slash. */
  public static String withoutScheme(String address) {
    int scheme = address.indexOf("://");
    String bare = scheme < 0 ? address : address.substring(scheme + 3);
    return bare.endsWith("/") ? bare.substring(0, bare.length() - 1) : bare;
  }

  private ManagedChannel open(String target) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(target)
            .directExecutor()
            .keepAliveTime(options.keepAliveMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(options.keepAliveTimeoutMillis(), TimeUnit.MILLISECONDS)
            .keepAliveWithoutCalls(false) // etcd's port, which is PD's, cuts off who pings idly
            .perRpcBufferLimit(RETRY_BUFFER_BYTES)
            .flowControlWindow(options.windowBytes())
            .maxInboundMessageSize(options.maxMessageBytes());
    if (loops != null) {
      builder.eventLoopGroup(loops.group()).channelType(loops.channelType());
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

  /** Ends all channels and the calls on them. */
  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    for (ManagedChannel channel : channels.values()) {
      try {
        channel.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
