package io.rutile.rpc.server;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.rutile.rpc.http.ReadBuffers;

/**
 * Tracks what Netty buffers for a connection that is in the middle of an HTTP/2 frame or header
 * block. Where {@link DirectStreams} scans the frames, it takes this handler's place in the
 * pipeline. Owned by the connection's event loop.
 */
final class PartialFrames extends ChannelInboundHandlerAdapter {
  /** Covers the largest header block. */
  private static final long HEADER_BLOCK_BYTES = 128 << 10;

  final FrameScanner scanner =
      new FrameScanner(Http2CodecUtil.connectionPrefaceBuf().readableBytes());
  private final Http2Connection connection;
  private int bufferBytes;
  private boolean inHeaderBlock;
  private boolean hadHeaderBlock;

  PartialFrames(GrpcHttp2ConnectionHandler grpc) {
    connection = grpc.connection();
    grpc.setCumulator((allocator, rest, read) -> {
      ByteBuf merged = ReadBuffers.cumulate(allocator, rest, read);
      bufferBytes = ReadBuffers.pinnedBytes(merged);
      return merged;
    });
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    int at = bytes.readerIndex();
    while ((at = scanner.nextHeader(bytes, at)) >= 0) {
      onFrameHeader();
    }
    ctx.fireChannelRead(message);
  }

  /** Notes the frame that the scanner has reached. DATA frames may be left out. */
  void onFrameHeader() {
    byte type = scanner.type();
    if (type == Http2FrameTypes.HEADERS
        || type == Http2FrameTypes.PUSH_PROMISE
        || type == Http2FrameTypes.CONTINUATION) {
      inHeaderBlock = !scanner.endsHeaders();
      hadHeaderBlock |= inHeaderBlock;
    }
  }

  long heldBytes() {
    boolean inFrame = !scanner.isBetweenFrames();
    // Netty keeps a block until its last frame is complete, and also after a protocol error.
    boolean block = hadHeaderBlock && (inHeaderBlock || inFrame || connection.goAwaySent());
    return (inFrame ? bufferBytes : 0) + (block ? HEADER_BLOCK_BYTES : 0);
  }
}
