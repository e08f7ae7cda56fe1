package io.rutile.rpc.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import javax.net.ssl.SSLEngine;

/**
 * Reports an unfinished TLS record or handshake to {@link ConnectionBuffers}. Owned by the
 * connection's event loop.
 */
public final class CountedTlsHandler extends SslHandler {
  /** Covers an ordinary ClientHello. */
  private static final int FREE_HANDSHAKE_BYTES = 2 << 10;

  /** The engine keeps handshake messages in its transcript, and in parsed form. */
  private static final int HANDSHAKE_WEIGHT = 4 * ConnectionBuffers.HEAP_WEIGHT;

  private long receivedBytes;

  public CountedTlsHandler(SSLEngine engine, ConnectionBuffers.Account account) {
    super(engine);
    setCumulator(ReadBuffers::cumulate);
    account.include(this::heldBytes);
  }

  private long heldBytes() {
    long handshake =
        handshakeFuture().isDone() ? 0 : Math.max(0, receivedBytes - FREE_HANDSHAKE_BYTES);
    return ReadBuffers.pinnedBytes(internalBuffer()) + handshake * HANDSHAKE_WEIGHT;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
    receivedBytes += ((ByteBuf) message).readableBytes();
    super.channelRead(ctx, message);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
    ReadBuffers.trim(internalBuffer());
    super.channelReadComplete(ctx);
  }
}
