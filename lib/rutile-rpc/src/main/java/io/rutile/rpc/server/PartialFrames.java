package io.rutile.rpc.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;

/**
 * Counts what Netty buffers for a connection that is in the middle of an HTTP/2 frame or header
 * block, and closes the connection if the {@link TransportQuota} has no room for that. Owned by the
 * connection's event loop.
 */
final class PartialFrames extends ChannelInboundHandlerAdapter {
  /** A partial frame pins its read buffer, or the result of {@link #cumulate}. */
  private static final long FRAME_BYTES = 128 << 10;

  /** The largest header block, in a buffer that doubles. */
  private static final long HEADER_BLOCK_BYTES = 128 << 10;

  private final TransportQuota quota;
  private final FrameScanner frames =
      new FrameScanner(Http2CodecUtil.connectionPrefaceBuf().readableBytes());
  private boolean inHeaderBlock;
  private long heldBytes;

  PartialFrames(TransportQuota quota) {
    this.quota = quota;
  }

  /** Netty's cumulator keeps growing its buffer, to a megabyte, while reads end within frames. */
  static ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf rest, ByteBuf read) {
    if (!rest.isReadable() || (rest.refCnt() == 1 && rest.isWritable(read.readableBytes()))) {
      return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, rest, read);
    }
    try {
      // The spare room keeps a trickle from copying the frame at every byte.
      ByteBuf merged = allocator.buffer(2 * rest.readableBytes() + read.readableBytes());
      merged.writeBytes(rest).writeBytes(read);
      rest.release();
      return merged;
    } finally {
      read.release();
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ctx.channel().closeFuture().addListener(_ -> hold(0));
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    boolean fits = hold(ctx.channel().isOpen() ? bufferedAfter((ByteBuf) message) : 0);
    ctx.fireChannelRead(message);
    if (!fits) {
      var _ = ctx.close();
    }
  }

  private long bufferedAfter(ByteBuf bytes) {
    int at = bytes.readerIndex();
    while ((at = frames.nextHeader(bytes, at)) >= 0) {
      boolean unfinished = frames.type() == Http2FrameTypes.HEADERS && !frames.endsHeaders();
      inHeaderBlock = unfinished || frames.type() == Http2FrameTypes.CONTINUATION;
    }
    if (frames.isBetweenFrames()) {
      inHeaderBlock &= !frames.endsHeaders();
    }
    return (frames.isBetweenFrames() ? 0 : FRAME_BYTES) + (inHeaderBlock ? HEADER_BLOCK_BYTES : 0);
  }

  private boolean hold(long bytes) {
    long growth = bytes - heldBytes;
    heldBytes = bytes;
    return growth == 0 || quota.addPartialFrames(growth) || growth < 0;
  }
}
