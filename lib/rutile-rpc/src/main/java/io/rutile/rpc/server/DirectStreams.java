package io.rutile.rpc.server;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.FastThreadLocal;
import io.rutile.rpc.channel.DirectFrames;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sits between the socket and gRPC's HTTP/2 handler, and carries the DATA frames of a connection's
 * {@link DirectStream}s. All other bytes pass unchanged.
 *
 * <p><b>Flow control.</b> Netty never sees the frames received here, so this handler sends the
 * window updates for them. Frames sent here are first deducted from Netty's windows.
 *
 * <p><b>Pings.</b> gRPC's keepalive logic depends on seeing data. It closes a connection whose
 * client pings often while no data is sent, and it accepts received data as the reply to its own
 * ping. So after any ping, one frame in each direction goes through gRPC.
 *
 * <p>Owned by the connection's event loop.
 */
final class DirectStreams extends ChannelDuplexHandler {
  /** A window update is sent once the unacknowledged bytes reach the window divided by this. */
  private static final int WINDOW_UPDATE_DIVISOR = 8;

  /**
   * The minimum read buffer size. By default, Netty shrinks its buffers to the typical message
   * size, which would split every larger message across reads.
   */
  private static final int MIN_READ_BYTES = 8 << 10;

  private static final int MAX_READ_BYTES = 64 << 10;

  /**
   * Reads shorter than this are copied instead of sliced, because gRPC may queue a slice, which
   * pins its whole buffer.
   */
  private static final int MIN_SLICE_BYTES = MIN_READ_BYTES / 8;

  /** The handler whose frames gRPC is reading on this thread. */
  private static final FastThreadLocal<@Nullable DirectStreams> READING = new FastThreadLocal<>();

  private static final ServerStreamTracer NO_TRACER = new ServerStreamTracer() {};

  private final Http2Connection connection;
  private final Http2Connection.PropertyKey directKey;
  private final FrameScanner inbound =
      new FrameScanner(Http2CodecUtil.connectionPrefaceBuf().readableBytes());
  private final FrameScanner outbound = new FrameScanner(0);
  private final int windowUpdateThreshold;
  private @Nullable ChannelHandlerContext context;
  private int unackedBytes;
  private boolean grpcHasRead;
  private boolean grpcMustRead;
  private boolean grpcMustWrite;

  DirectStreams(Http2Connection connection, int windowBytes) {
    this.connection = connection;
    this.directKey = connection.newKey();
    this.windowUpdateThreshold = windowBytes / WINDOW_UPDATE_DIVISOR;
  }

  /** Returns the read buffer allocator for a server that has direct methods. */
  static RecvByteBufAllocator readBuffers() {
    return new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, MIN_READ_BYTES, MAX_READ_BYTES);
  }

  /**
   * Returns a factory that gives each call of these methods a {@link DirectStream}. gRPC invokes
   * the factory while it reads a call's headers.
   */
  static ServerStreamTracer.Factory tracers(Set<String> methods) {
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        DirectStreams reading = READING.get();
        return reading != null && methods.contains(method)
            ? reading.registerNewestStream()
            : NO_TRACER;
      }
    };
  }

  private ServerStreamTracer registerNewestStream() {
    Http2Stream stream = connection.stream(connection.remote().lastStreamCreated());
    DirectStream direct = new DirectStream(this, stream);
    stream.setProperty(directKey, direct);
    return direct.tracer();
  }

  private @Nullable DirectStream directOf(FrameScanner frame) {
    Http2Stream stream = connection.stream(frame.streamId());
    return stream == null ? null : stream.getProperty(directKey);
  }

  /**
   * Records that bytes passed to gRPC's handler were discarded and will never reach its deframer.
   */
  void onDiscarded(Http2Stream stream, int bytes) {
    DirectStream direct = stream.getProperty(directKey);
    if (direct != null) {
      direct.onPassedToGrpc(-bytes);
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  private ChannelHandlerContext context() {
    return Objects.requireNonNull(context);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    try {
      int position = bytes.readerIndex();
      while ((position = inbound.nextHeader(bytes, position)) >= 0) {
        if (inbound.type() == Http2FrameTypes.DATA) {
          onData(bytes, position);
        } else {
          checkForPing(inbound);
        }
      }
      passToGrpc(bytes, bytes.writerIndex());
    } finally {
      bytes.release();
    }
  }

  private void onData(ByteBuf bytes, int payload) {
    int start = payload - DirectFrames.HEADER_BYTES;
    int length = inbound.length();
    boolean complete = start >= bytes.readerIndex() && length <= bytes.writerIndex() - payload;
    passToGrpc(bytes, start); // Earlier frames may open or close the stream.
    DirectStream direct = directOf(inbound);
    if (direct == null) {
      return;
    }
    if (complete
        && !grpcMustRead
        && !inbound.hasFlags()
        && length <= DirectFrames.MAX_PAYLOAD_BYTES
        && direct.tryReceive(bytes, payload, length)) {
      bytes.readerIndex(payload + length);
      unackedBytes =
          maybeSendWindowUpdate(Http2CodecUtil.CONNECTION_STREAM_ID, unackedBytes + length);
    } else {
      grpcMustRead = false;
      direct.onPassedToGrpc(length);
    }
  }

  /** Passes the unread bytes before index {@code end} to gRPC. */
  private void passToGrpc(ByteBuf bytes, int end) {
    int length = end - bytes.readerIndex();
    if (length > 0) {
      grpcHasRead = true;
      READING.set(this);
      try {
        context()
            .fireChannelRead(
                length < MIN_SLICE_BYTES
                    ? bytes.readBytes(length)
                    : bytes.readRetainedSlice(length));
      } finally {
        READING.set(null);
      }
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (grpcHasRead) {
      grpcHasRead = false;
      ctx.fireChannelReadComplete();
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    ByteBuf bytes = (ByteBuf) message;
    int position = bytes.readerIndex();
    while ((position = outbound.nextHeader(bytes, position)) >= 0) {
      DirectStream direct = outbound.type() == Http2FrameTypes.DATA ? directOf(outbound) : null;
      if (direct != null) {
        grpcMustWrite = false;
        direct.onWrittenByGrpc(outbound.length());
      }
      checkForPing(outbound);
    }
    ctx.write(message, promise);
  }

  private void checkForPing(FrameScanner frame) {
    if (frame.type() == Http2FrameTypes.PING) {
      grpcMustRead = true;
      grpcMustWrite = true;
    }
  }

  /** May be called from any thread. */
  boolean isEventLoop() {
    return context().executor().inEventLoop();
  }

  /** See {@link DirectFrames#tryReserve}. */
  boolean tryReserve(Http2Stream stream, int messageBytes) {
    return !grpcMustWrite
        && DirectFrames.tryReserve(context().channel(), connection, stream, messageBytes);
  }

  /** Sends a message after a successful {@link #tryReserve}. */
  void send(Http2Stream stream, byte[] message) {
    DirectFrames.sendMessage(context(), stream.id(), message);
  }

  /**
   * Sends a window update once enough bytes are unacknowledged. Returns the number that remain
   * unacknowledged.
   */
  int maybeSendWindowUpdate(int streamId, int unacked) {
    if (unacked < windowUpdateThreshold) {
      return unacked;
    }
    DirectFrames.sendWindowUpdate(context(), streamId, unacked);
    return 0;
  }
}
