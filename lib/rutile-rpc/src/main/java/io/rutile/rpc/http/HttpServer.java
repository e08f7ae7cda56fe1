package io.rutile.rpc.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.buffers.NetworkBuffers;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.netty.ServerStartException;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/** An HTTP-only server, such as a store's status port. Thread-safe. */
public final class HttpServer implements AutoCloseable {
  /** Small, since every connection can buffer a body. The largest expected is a config update. */
  private static final int MAX_BODY_BYTES = 64 << 10;

  private static final int HEAP_BYTES_PER_CONNECTION = 4 << 20;

  private final Channel serverChannel;
  private final ChannelGroup connections;
  private final ExecutorService handlers;

  private HttpServer(Channel serverChannel, ChannelGroup connections, ExecutorService handlers) {
    this.serverChannel = serverChannel;
    this.connections = connections;
    this.handlers = handlers;
  }

  /**
   * Starts listening.
   *
   * @param port the port, or 0 to pick a free one
   * @param tls the server's identity, or null for plaintext
   * @throws ServerStartException if the address cannot be bound
   */
  public static HttpServer start(
      EventLoops loops, String host, int port, Router router, @Nullable TlsIdentity tls) {
    return start(loops, host, port, router, tls, null);
  }

  /** Starts listening with access control, which applies only with TLS. */
  public static HttpServer start(
      EventLoops loops,
      String host,
      int port,
      Router router,
      @Nullable TlsIdentity tls,
      @Nullable AccessControl access) {
    ExecutorService handlers =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-", 0).factory());
    ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    HttpPipeline pipeline = new HttpPipeline(router, handlers, MAX_BODY_BYTES, tls, access);
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loops.group())
            .channel(loops.serverChannelType())
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(new ConnectionInitializer(pipeline, tls, connections));
    var bound = bootstrap.bind(host, port).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      handlers.shutdown();
      Throwable cause = bound.cause();
      throw ServerStartException.cannotListen(
          host, port, cause instanceof IOException e ? e : new IOException(cause));
    }
    return new HttpServer(bound.channel(), connections, handlers);
  }

  public int port() {
    return ((InetSocketAddress) serverChannel.localAddress()).getPort();
  }

  /** Stops listening and closes all connections. */
  @Override
  public void close() {
    serverChannel.close().awaitUninterruptibly();
    connections.close().awaitUninterruptibly();
    handlers.shutdownNow();
  }

  private static final class ConnectionInitializer extends ChannelInitializer<Channel> {
    private final HttpPipeline http;
    private final @Nullable TlsIdentity tls;
    private final ChannelGroup connections;
    private final TlsHandshakes handshakes;
    private final ConnectionLimit limit =
        new ConnectionLimit(
            Math.min(
                ConnectionLimit.shareOfOpenFiles(64),
                ConnectionLimit.shareOfHeap(HEAP_BYTES_PER_CONNECTION)));

    ConnectionInitializer(HttpPipeline http, @Nullable TlsIdentity tls, ChannelGroup connections) {
      this.http = http;
      this.tls = tls;
      this.connections = connections;
      this.handshakes = TlsHandshakes.forPort(tls != null);
    }

    @Override
    protected void initChannel(Channel channel) {
      connections.add(channel);
      limit.admit(channel, () -> false);
      var _ = NetworkBuffers.PROCESS.open(channel);
      if (tls == null) {
        channel.pipeline().addLast(http.handlers(null).toArray(ChannelHandler[]::new));
        return;
      }
      channel.pipeline().addLast(handshakes.newHandler(tls.httpServerContext(), channel));
      channel.pipeline().addLast(new AfterHandshake(http));
    }
  }

  private static final class AfterHandshake extends ChannelInboundHandlerAdapter {
    private final HttpPipeline http;

    AfterHandshake(HttpPipeline http) {
      this.http = http;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
      if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
        super.userEventTriggered(ctx, event);
        return;
      }
      if (!handshake.isSuccess()) {
        ctx.close();
        return;
      }
      var session = ctx.pipeline().get(SslHandler.class).engine().getSession();

      ctx.pipeline().addLast(http.handlers(session).toArray(ChannelHandler[]::new));
      ctx.pipeline().remove(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      ctx.close();
    }
  }
}
