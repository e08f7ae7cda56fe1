package io.rutile.rpc.channel;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;

/**
 * Frees the unsent messages of cancelled calls while the socket's send buffer is full. Netty would
 * otherwise keep them until their RST_STREAM frames are written, although the calls have ended.
 * Owned by the connection's event loop.
 */
public final class CancelledStreams extends ChannelOutboundHandlerAdapter {
  /**
   * The connection is closed if more than this is queued. Flow control keeps DATA frames far below
   * it, but does not limit the headers of a long series of cancelled calls.
   */
  private static final long MAX_QUEUED_BYTES = 8 << 20;

  private boolean isCleanupScheduled;

  @Override
  public void flush(ChannelHandlerContext ctx) {
    ctx.flush();
    ChannelOutboundBuffer queue = ctx.channel().unsafe().outboundBuffer(); // null once closed
    if (!isCleanupScheduled && queue != null && !queue.isEmpty()) {
      isCleanupScheduled = true;
      ctx.executor().execute(() -> closeCancelled(ctx));
    }
  }

  private void closeCancelled(ChannelHandlerContext ctx) {
    isCleanupScheduled = false;
    if (ctx.channel().isActive() && ctx.channel().bytesBeforeWritable() > MAX_QUEUED_BYTES) {
      var unused = ctx.close();
      return;
    }
    Http2ConnectionHandler http2 = ctx.pipeline().get(Http2ConnectionHandler.class);
    if (http2 == null) {
      return;
    }
    try {
      http2
          .connection()
          .forEachActiveStream(stream -> {
            if (stream.isResetSent()) {
              stream.close();
            }
            return true;
          });
    } catch (Http2Exception e) {
      ctx.fireExceptionCaught(e);
    }
  }
}
