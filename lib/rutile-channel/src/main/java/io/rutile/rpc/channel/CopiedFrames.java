package io.rutile.rpc.channel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;

/**
 * Passes gRPC a copy of each HTTP/2 DATA frame. gRPC retains the frames of a paused call, and
 * without copying, each frame would pin a whole read buffer of the shared connection. Owned by the
 * connection's event loop.
 */
final class CopiedFrames extends Http2FrameListenerDecorator {
  private CopiedFrames(Http2FrameListener delegate) {
    super(delegate);
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    ByteBuf copy = ctx.alloc().ioBuffer(data.readableBytes()).writeBytes(data.duplicate());
    try {
      return super.onDataRead(ctx, streamId, copy, padding, endOfStream);
    } finally {
      copy.release();
    }
  }

  /** Installs the listener once gRPC's handler is in the pipeline, before any call is sent. */
  static final class Installer extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      Http2ConnectionHandler http2 = ctx.pipeline().get(Http2ConnectionHandler.class);
      if (http2 != null) {
        http2.decoder().frameListener(new CopiedFrames(http2.decoder().frameListener()));
        ctx.pipeline().remove(this);
      }
      ctx.fireChannelRead(message);
    }
  }
}
