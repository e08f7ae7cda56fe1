package io.rutile.rpc.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.rutile.rpc.netty.DirectMemory;

/**
 * Copies the frames that Netty slices from large responses. While queued for a full socket, the
 * slices would pin their call's buffers, and evicting the call would not free them. Stateless.
 */
final class CopiedSlices extends ChannelOutboundHandlerAdapter {
  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    ByteBuf frame = (ByteBuf) message;
    ByteBuf parent = frame.unwrap() == null ? frame : frame.unwrap();
    if (!frame.isContiguous() || parent.capacity() > DirectMemory.MAX_POOLED_BYTES) {
      try {
        ByteBuf copy = ctx.alloc().ioBuffer(frame.readableBytes()).writeBytes(frame);
        frame.release();
        frame = copy;
      } catch (OutOfMemoryError e) {
        // The frame's header is already queued, so send the frame without copying it.
      }
    }
    var _ = ctx.write(frame, promise);
  }
}
