package io.rutile.rpc.channel;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * Writes HTTP/2 frames straight to the socket, bypassing Netty's encoder. Must be called on the
 * connection's event loop.
 */
public final class DirectFrames {
  public static final int HEADER_BYTES = 9;

  /** The length of a gRPC message's prefix: the compression flag and the message length. */
  public static final int PREFIX_BYTES = 5;

  /** Every HTTP/2 peer accepts frames of this size. */
  public static final int MAX_PAYLOAD_BYTES = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

  /**
   * Direct frames rely on internals of these versions; docs/internals/unsafe-code.md lists them.
   */
  private static final String AUDITED_NETTY = "4.2.22.Final";

  private static final String AUDITED_GRPC = "1.86.0";

  private DirectFrames() {}

  /** Whether Netty and gRPC are the audited versions. An embedding program may bring other ones. */
  public static boolean isSupported() {
    return AUDITED_NETTY.equals(Http2Connection.class.getPackage().getImplementationVersion())
        && AUDITED_GRPC.equals(NettyChannelBuilder.class.getPackage().getImplementationVersion());
  }

  /** Reserves flow-control window for a message, if it can be sent immediately in one frame. */
  public static boolean tryReserve(
      Channel socket, Http2Connection connection, Http2Stream stream, int messageBytes) {
    Http2RemoteFlowController flowController = connection.remote().flowController();
    long length = PREFIX_BYTES + (long) messageBytes;
    if (length > MAX_PAYLOAD_BYTES
        || !stream.state().localSideOpen()
        || !socket.isWritable()
        || length > flowController.windowSize(stream)
        || length > flowController.windowSize(connection.connectionStream())) {
      return false;
    }
    try {
      flowController.incrementWindowSize(stream, (int) -length);
      flowController.incrementWindowSize(connection.connectionStream(), (int) -length);
    } catch (Http2Exception e) {
      throw new IllegalStateException("failed to shrink a flow-control window", e);
    }
    return true;
  }

  /** Sends a message after a successful {@link #tryReserve}. */
  public static void sendMessage(ChannelHandlerContext context, int streamId, byte[] message) {
    ByteBuf frame = frame(context, Http2FrameTypes.DATA, streamId, PREFIX_BYTES + message.length);
    send(context, frame.writeByte(0).writeInt(message.length).writeBytes(message));
  }

  public static void sendWindowUpdate(ChannelHandlerContext context, int streamId, int bytes) {
    send(
        context,
        frame(context, Http2FrameTypes.WINDOW_UPDATE, streamId, Integer.BYTES).writeInt(bytes));
  }

  private static ByteBuf frame(ChannelHandlerContext context, byte type, int streamId, int length) {
    return context
        .alloc()
        .ioBuffer(HEADER_BYTES + length)
        .writeMedium(length)
        .writeByte(type)
        .writeByte(0)
        .writeInt(streamId);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // A failed write closes the channel.
  private static void send(ChannelHandlerContext context, ByteBuf frame) {
    context.writeAndFlush(frame, context.voidPromise());
  }
}
