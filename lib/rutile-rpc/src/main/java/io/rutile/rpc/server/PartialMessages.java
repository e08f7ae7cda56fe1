package io.rutile.rpc.server;

import static io.rutile.rpc.channel.DirectFrames.PREFIX_BYTES;

import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.rutile.rpc.netty.DirectMemory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Holds a connection's partly received messages to the {@link ReceiveQuota}. gRPC buffers a message
 * until it is complete and keeps reopening the stream's window, so flow control does not bound it.
 *
 * <p>A message that does not end in the DATA frame of its length prefix reserves its whole length
 * there, or its call ends with {@code RESOURCE_EXHAUSTED}. An admitted message thus never competes
 * for buffers again. It loses them only if its client stops sending it. gRPC keeps a call's single
 * request until the half-close, so only that completes it.
 *
 * <p>These messages, the frames of streams that their service has paused, and the calls themselves
 * also count against the {@link TransportQuota}.
 *
 * <p>Owned by the connection's event loop.
 */
final class PartialMessages extends Http2FrameListenerDecorator {
  /** Several times the heap that a queued frame takes, so that the quota also bounds that. */
  private static final int FRAME_BYTES = 1 << 10;

  /** gRPC merges a run of this many small frames into one array on the heap. */
  private static final int MERGED_FRAMES = 1000;

  private static final int SMALL_FRAME_BYTES = 1 << 10;

  /** A call keeps its headers, and counts once more for each this many bytes of them. */
  private static final int HEADER_BYTES_PER_CALL = 2 << 10;

  private static final int HEADER_OVERHEAD_BYTES = 64;

  /** Netty sizes the headers of a connection's later calls by the number in earlier ones. */
  private static final int MAX_HEADERS = 128;

  /** Netty queues each change of the HPACK table's size until it next sends headers. */
  private static final int MAX_TABLE_RESIZES = 100;

  private static final String NO_ROOM =
      "memory quota exceeded: too many large requests are being received"
          + " (server.grpc-memory-pool-quota); retry later";
  private static final String TOO_MANY_CALLS =
      "too many open calls for the server's heap; retry later";
  private static final String STALLED = "the client stopped sending in the middle of a message";

  private static final class Call {
    final boolean exempt;
    final boolean singleRequest;
    int prefixBytes;

    /** The last four bytes of the prefix, unsigned. */
    int length;

    long missingBytes;
    long reservedBytes;
    long bufferedBytes;
    int unreadBytes;
    long frameOverheadBytes;

    /** The small frames of the incomplete message. */
    long fragments;

    /** How many calls this one counts as. */
    long weight;

    boolean hasDelivered;
    boolean hasSecondRequest;

    /** Whether the service was not reading the stream at the last check. */
    boolean wasPaused;

    Call(boolean exempt, boolean singleRequest) {
      this.exempt = exempt;
      this.singleRequest = singleRequest;
    }

    long receivedBytes() {
      return prefixBytes < PREFIX_BYTES ? 0 : Integer.toUnsignedLong(length) - missingBytes;
    }

    /** What the unread frames count as. Their overhead shrinks in step with their bytes. */
    long backlog(int stillUnread) {
      if (stillUnread < unreadBytes) {
        frameOverheadBytes = frameOverheadBytes * stillUnread / unreadBytes;
      }
      unreadBytes = stillUnread;
      return unreadBytes + frameOverheadBytes;
    }

    /** The backlog with a new frame, or 0 if the service has read all earlier ones. */
    long backlogWith(int frameBytes, int unreadWithFrame) {
      boolean queued = backlog(Math.max(0, unreadWithFrame - frameBytes)) > 0;
      unreadBytes = unreadWithFrame;
      if (!queued) {
        return 0;
      }
      frameOverheadBytes = capOverhead(frameOverheadBytes + FRAME_BYTES, unreadBytes);
      return unreadBytes + frameOverheadBytes;
    }
  }

  private final GrpcHttp2ConnectionHandler grpc;
  private final Http2Connection connection;
  private final Http2Connection.PropertyKey callKey;
  private final ReceiveQuota quota;
  private final TransportQuota.Account buffers;
  private final TransportQuota.Account calls;
  private final long stallNanos;
  private final Runnable onPeerStream;
  private long bufferedBytes;
  private long reservedBytes;
  private int tableResizes;
  private boolean checkScheduled;

  /** Not per call: a client with many messages may leave one waiting while it sends the others. */
  private boolean progressed;

  private PartialMessages(
      GrpcHttp2ConnectionHandler grpc,
      ReceiveQuota quota,
      TransportQuota.Account buffers,
      TransportQuota.Account calls,
      Duration stall,
      Runnable onPeerStream) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.connection = grpc.connection();
    this.callKey = connection.newKey();
    this.quota = quota;
    this.buffers = buffers;
    this.calls = calls;
    this.stallNanos = stall.toNanos();
    this.onPeerStream = onPeerStream;
  }

  static void install(
      GrpcHttp2ConnectionHandler grpc,
      ReceiveQuota quota,
      TransportQuota.Account buffers,
      TransportQuota.Account calls,
      Duration stall,
      Runnable onPeerStream) {
    PartialMessages messages =
        new PartialMessages(grpc, quota, buffers, calls, stall, onPeerStream);
    grpc.decoder().frameListener(messages);
    grpc.connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                Call call = stream.removeProperty(messages.callKey);
                if (call != null) {
                  messages.onClosed(call);
                }
              }
            });
  }

  /** Netty would keep response headers in an HPACK table of any size that the client offers. */
  @Override
  public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
      throws Http2Exception {
    Long offered = settings.headerTableSize();
    if (offered != null) {
      if (++tableResizes > MAX_TABLE_RESIZES) {
        throw Http2Exception.connectionError(
            Http2Error.ENHANCE_YOUR_CALM, "too many changes of the header table size");
      }
      var encoder = grpc.encoder().configuration().headersConfiguration();
      encoder.maxHeaderTableSize(Math.min(offered, Http2CodecUtil.DEFAULT_HEADER_TABLE_SIZE));
    }
    super.onSettingsRead(ctx, settings);
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean last)
      throws Http2Exception {
    if (headers.size() > MAX_HEADERS) {
      throw Http2Exception.connectionError(
          Http2Error.ENHANCE_YOUR_CALM, "a call may have at most %d headers", MAX_HEADERS);
    }
    Http2Stream stream = connection.stream(streamId);
    if (stream != null && stream.getProperty(callKey) == null) {
      Call call = new Call(quota.isExempt(headers.path()), quota.isSingleRequest(headers.path()));
      stream.setProperty(callKey, call);
      if (call.exempt) {
        onPeerStream.run();
      }
      long extra = sizeOf(headers) / HEADER_BYTES_PER_CALL;
      long units = extra + (connection.numActiveStreams() > TransportQuota.FREE_CALLS ? 1 : 0);
      if (units == 0 || calls.tryAdd(0, units)) {
        call.weight = units;
      } else if (extra > 0 || !call.exempt) {
        CallRefusal.send(grpc, ctx, stream, Status.Code.RESOURCE_EXHAUSTED, TOO_MANY_CALLS);
        return;
      }
    }
    super.onHeadersRead(ctx, streamId, headers, dependency, weight, exclusive, padding, last);
  }

  private static long sizeOf(Http2Headers headers) {
    long bytes = 0;
    try {
      for (Map.Entry<CharSequence, CharSequence> header : headers) {
        bytes += HEADER_OVERHEAD_BYTES + header.getKey().length() + header.getValue().length();
      }
    } catch (UnsupportedOperationException e) {
      return 0; // an embedding program has brought an older gRPC
    }
    return bytes;
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    Call call = stream == null ? null : stream.getProperty(callKey);
    if (stream == null || call == null) {
      return super.onDataRead(ctx, streamId, data, padding, last);
    }
    if (!data.isReadable() && !last) {
      return padding; // gRPC would queue it, and no window limits empty frames
    }
    // gRPC consumes padding at once.
    long backlog = call.backlogWith(data.readableBytes(), unreadBytes(stream) - padding);
    boolean started = advance(call, data);
    if (call.hasSecondRequest) {
      CallRefusal.send(grpc, ctx, stream, Status.Code.INTERNAL, "Too many requests");
      return 0;
    }
    if (last && call.missingBytes == 0) {
      complete(call);
    }
    if ((started && !last && !reserve(stream, call)) || !recount(ctx, call, backlog)) {
      CallRefusal.send(grpc, ctx, stream, Status.Code.RESOURCE_EXHAUSTED, NO_ROOM);
      return 0; // closing the stream has returned its bytes to the connection's window
    }
    if (call.reservedBytes > 0) {
      progressed |= data.isReadable();
    } else if (backlog == 0 && call.fragments == 0 && call.exempt) {
      return super.onDataRead(ctx, streamId, data, padding, last);
    }
    // gRPC may keep the frame, which would pin a read buffer many times its size.
    ByteBuf copy = data.copy();
    try {
      return super.onDataRead(ctx, streamId, copy, padding, last);
    } finally {
      copy.release();
    }
  }

  /**
   * Updates what the call holds in buffers; false if that no longer fits. A backlog that its
   * service has read is released at the next frame or check.
   */
  private boolean recount(ChannelHandlerContext ctx, Call call, long backlogBytes) {
    long received = call.receivedBytes();
    long bytes =
        Math.max(call.reservedBytes, received)
            + capOverhead(call.fragments * FRAME_BYTES, received)
            + backlogBytes;
    long growth = bytes - call.bufferedBytes;
    if (growth == 0) {
      return true;
    }
    if (growth < 0
        || (bytes <= DirectMemory.MAX_POOLED_BYTES && buffers.isWithinMargin())
        || call.exempt) {
      buffers.add(growth);
    } else if (!buffers.tryAdd(call.bufferedBytes, growth)) {
      return false;
    }
    call.bufferedBytes = bytes;
    bufferedBytes += growth;
    scheduleCheck(ctx);
    return true;
  }

  /** Merged frames have no overhead, but their bytes count three times because they take heap. */
  private static long capOverhead(long overheadBytes, long payloadBytes) {
    return Math.min(overheadBytes, (long) MERGED_FRAMES * FRAME_BYTES + 2 * payloadBytes);
  }

  private void onClosed(Call call) {
    release(call);
    if (call.bufferedBytes > 0) {
      buffers.add(-call.bufferedBytes);
      bufferedBytes -= call.bufferedBytes;
    }
    if (call.weight > 0) {
      calls.add(-call.weight);
    }
  }

  private int unreadBytes(Http2Stream stream) {
    return connection.local().flowController().unconsumedBytes(stream);
  }

  /** Follows the message boundaries; returns whether a message starts but does not end here. */
  private boolean advance(Call call, ByteBuf data) {
    boolean started = false;
    int at = data.readerIndex();
    while (at < data.writerIndex()) {
      if (call.prefixBytes < PREFIX_BYTES) {
        call.length = call.length << 8 | data.getUnsignedByte(at++);
        if (++call.prefixBytes < PREFIX_BYTES) {
          continue;
        }
        call.missingBytes = Integer.toUnsignedLong(call.length);
        started = true;
      }
      int taken = (int) Math.min(call.missingBytes, data.writerIndex() - at);
      at += taken;
      call.missingBytes -= taken;
      if (call.missingBytes == 0 && call.singleRequest) {
        call.hasSecondRequest = at < data.writerIndex();
        break;
      } else if (call.missingBytes == 0) {
        started = false;
        complete(call);
      }
    }
    if (call.prefixBytes > 0 && data.readableBytes() < SMALL_FRAME_BYTES) {
      call.fragments++;
    }
    return started;
  }

  private void complete(Call call) {
    call.prefixBytes = 0;
    call.fragments = 0;
    call.hasDelivered = true;
    release(call);
  }

  private boolean reserve(Http2Stream stream, Call call) {
    long bytes = Integer.toUnsignedLong(call.length);
    if (call.exempt || !quota.appliesTo(bytes)) {
      return true;
    }
    // Messages of a direct stream may have bypassed this listener, but they were answered.
    if (!quota.tryAcquire(bytes, reservedBytes, call.hasDelivered || stream.isHeadersSent())) {
      return false;
    }
    call.reservedBytes = bytes;
    reservedBytes += bytes;
    return true;
  }

  private void release(Call call) {
    if (call.reservedBytes > 0) {
      quota.release(call.reservedBytes);
      reservedBytes -= call.reservedBytes;
      call.reservedBytes = 0;
    }
  }

  private void scheduleCheck(ChannelHandlerContext ctx) {
    if (!checkScheduled && bufferedBytes > 0) {
      checkScheduled = true;
      var _ = ctx.executor().schedule(() -> endStalled(ctx), stallNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void endStalled(ChannelHandlerContext ctx) {
    checkScheduled = false;
    boolean idle = !progressed;
    progressed = false;
    List<Http2Stream> stalled = new ArrayList<>();
    try {
      connection.forEachActiveStream(stream -> {
        Call call = stream.getProperty(callKey);
        if (call != null) {
          var _ = recount(ctx, call, call.backlog(unreadBytes(stream)));
        }
        if (call != null && call.reservedBytes > 0) {
          boolean paused = unreadBytes(stream) > 0;
          if (idle && !paused && !call.wasPaused) {
            stalled.add(stream);
          }
          call.wasPaused = paused;
        }
        return true;
      });
      for (Http2Stream stream : stalled) {
        CallRefusal.send(grpc, ctx, stream, Status.Code.UNAVAILABLE, STALLED);
      }
    } catch (Http2Exception | RuntimeException e) {
      grpc.onError(ctx, false, e);
    }
    scheduleCheck(ctx);
  }
}
