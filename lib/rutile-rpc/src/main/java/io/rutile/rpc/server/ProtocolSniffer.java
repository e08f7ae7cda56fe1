package io.rutile.rpc.server;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.InternalChannelz;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import io.rutile.rpc.buffers.BufferAccount;
import io.rutile.rpc.tls.TlsIdentity;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Detects a connection's protocol from its first three bytes: gRPC if they start the HTTP/2
 * preface, otherwise HTTP/1.1. With TLS it installs the TLS handler and inspects the decrypted
 * bytes.
 *
 * <p>gRPC fires its negotiation event before any byte arrives. The event is deferred until the
 * protocol is known, then passed to gRPC's own handler, which would close the connection without
 * it. A client that sends nothing is disconnected after {@link #FIRST_BYTES_TIMEOUT_SECONDS}.
 *
 * <p>Owned by the connection's event loop.
 */
final class ProtocolSniffer extends ByteToMessageDecoder {
  static final int FIRST_BYTES_TIMEOUT_SECONDS = 30;
  private static final int SNIFFED_BYTES = 3;

  private final GrpcHttp2ConnectionHandler grpc;
  private final OnePortNegotiator negotiator;
  private @Nullable BufferAccount account;
  private @Nullable ProtocolNegotiationEvent pendingEvent;
  private @Nullable Future<?> timeout;

  ProtocolSniffer(GrpcHttp2ConnectionHandler grpc, OnePortNegotiator negotiator) {
    this.grpc = grpc;
    this.negotiator = negotiator;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    // A racy read of one int is fine: it only affects which connection is evicted.
    negotiator.limit().admit(ctx.channel(), () -> grpc.connection().numActiveStreams() > 0);
    account = negotiator.buffers().open(ctx.channel());
    TlsIdentity tls = negotiator.tls();
    if (tls != null) {
      SslHandler handler = negotiator.handshakes().newHandler(tls.serverContext(), ctx.channel());
      handler.setDiscardAfterReads(1); // keeps its buffer small
      ctx.pipeline().addBefore(ctx.name(), null, handler);
    }
    timeout =
        ctx.executor().schedule(() -> ctx.close(), FIRST_BYTES_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    if (event instanceof ProtocolNegotiationEvent negotiation) {
      pendingEvent = negotiation;
    } else if (event instanceof SslHandshakeCompletionEvent handshake) {
      if (!handshake.isSuccess()) {
        ctx.close();
      }
    } else {
      super.userEventTriggered(ctx, event);
    }
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (in.readableBytes() < SNIFFED_BYTES) {
      return;
    }
    int start = in.readerIndex();
    boolean http2 =
        in.getByte(start) == 'P' && in.getByte(start + 1) == 'R' && in.getByte(start + 2) == 'I';
    if (timeout != null) {
      timeout.cancel(false);
    }
    if (http2) {
      switchToGrpc(ctx);
    } else {
      switchToHttp(ctx);
    }
    ctx.pipeline().remove(this);
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext ctx) {
    if (timeout != null) {
      timeout.cancel(false);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ctx.close();
  }

  private void switchToGrpc(ChannelHandlerContext ctx) {
    ProtocolNegotiationEvent event = pendingEvent;
    if (event == null) {
      throw new IllegalStateException("received data before protocol negotiation started");
    }
    Attributes.Builder attributes =
        InternalProtocolNegotiationEvent.getAttributes(event).toBuilder()
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, ctx.channel().remoteAddress());
    SSLSession session = session(ctx);
    if (session != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session);
      event =
          InternalProtocolNegotiationEvent.withSecurity(
              event, new InternalChannelz.Security(new InternalChannelz.Tls(session)));
    }
    event = InternalProtocolNegotiationEvent.withAttributes(event, attributes.build());
    ctx.pipeline()
        .addAfter(ctx.name(), null, InternalProtocolNegotiators.grpcNegotiationHandler(grpc));
    new ConnectionCalls(grpc, Objects.requireNonNull(account), negotiator.calls())
        .install(ctx.channel());
    negotiator
        .beforeGrpc()
        .apply(grpc)
        .forEach(handler -> ctx.pipeline().addAfter(ctx.name(), null, handler));
    ctx.fireUserEventTriggered(event);
  }

  private void switchToHttp(ChannelHandlerContext ctx) {

    List<ChannelHandler> handlers = negotiator.http().handlers(session(ctx));
    for (ChannelHandler handler : handlers.reversed()) {
      ctx.pipeline().addAfter(ctx.name(), null, handler);
    }
  }

  private static @Nullable SSLSession session(ChannelHandlerContext ctx) {
    SslHandler handler = ctx.pipeline().get(SslHandler.class);
    return handler == null ? null : handler.engine().getSession();
  }
}
