package io.rutile.rpc.server;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import io.netty.util.concurrent.FastThreadLocal;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.buffers.BufferAccount;
import io.rutile.rpc.buffers.NetworkBuffers;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the calls of one gRPC connection, and gives each call its {@link BufferAccount}. It also
 * ends calls that are evicted to free network buffers, that exceed the call limit, or that have
 * unread responses while memory is scarce. It ends them at the HTTP/2 layer, because gRPC would
 * queue a call's status behind its unread data and free nothing.
 *
 * <p>Owned by the connection's event loop, except where a method says otherwise.
 */
final class ConnectionCalls extends Http2FrameListenerDecorator {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionCalls.class);

  /** The number of calls per connection that do not count against the call limit. */
  static final int UNCOUNTED_CALLS = 4;

  /**
   * When PD ends this stream, the Rust client waits forever unless the server also resets the
   * client's half of the stream. grpc-go sends that reset, but grpc-java does not.
   */
  private static final String TSO_PATH = "/pdpb.PD/Tso";

  private static final int MAX_HEADERS = 128;
  private static final int CHECKS_PER_TIMEOUT = 3;

  private static final Status EVICTED =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "the server's network buffers are full (memory-usage-limit); retry later");
  private static final Status TOO_MANY_CALLS =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "too many open calls for the server's heap; retry later");
  private static final Status UNREAD =
      Status.CANCELLED.withDescription("the client has stopped reading");

  /** The call whose headers gRPC is reading on this thread. */
  private static final FastThreadLocal<@Nullable Call> OPENING = new FastThreadLocal<>();

  /**
   * Supplies each new call's {@link CallMemory} as its tracer. gRPC calls this factory while it
   * reads the call's headers.
   */
  static final ServerStreamTracer.Factory TRACERS =
      new ServerStreamTracer.Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
          return Objects.requireNonNull(OPENING.get()).memory;
        }
      };

  /**
   * The limits that the connections of a server share.
   *
   * @param calls the limit on open calls; it counts calls, not bytes
   * @param peerPaths the paths of the methods that only other cluster nodes call, as registered
   *     with {@link OnePortServer.Builder#peerStream}
   */
  record Limits(
      MemoryQuota requests,
      MemoryQuota calls,
      Set<String> peerPaths,
      Duration stallTimeout,
      int maxMessageBytes) {}

  private final class Call {
    private final BufferAccount buffers;
    private final CallMemory memory;
    private final ChannelHandlerContext ctx;
    private final Http2Stream stream;
    private @Nullable OversizedBatches oversized;
    private boolean counted;
    private boolean resetAfterTrailers;
    private int sendWindow;

    /** Consecutive checks that found responses queued, with no bytes sent in between. */
    private int unreadChecks;

    private long onHeapBytes;

    private Call(ChannelHandlerContext ctx, Http2Stream stream) {
      this.ctx = ctx;
      this.stream = stream;
      this.buffers = account.openCall(stream.id(), () -> scheduleEnd(EVICTED));
      this.memory = new CallMemory(limits.requests(), unsentBytes, buffers, this::scheduleEnd);
    }

    /** Schedules the end of the call, which the service sees as a cancellation. Thread-safe. */
    private void scheduleEnd(Status status) {
      ctx.executor().execute(() -> end(status));
    }

    private void end(Status status) {
      if (stream.state() == Http2Stream.State.CLOSED) {
        return;
      }
      try {
        onRstStreamRead(ctx, stream.id(), Http2Error.CANCEL.code()); // notifies the service
      } catch (Http2Exception e) {
        grpc.onError(ctx, false, e);
      }
      // Trailers cannot overtake queued data, so a reset may have to carry the status. Clients map
      // these HTTP/2 errors to the same status codes.
      Http2Error reset =
          status.getCode() == Status.Code.CANCELLED
              ? Http2Error.CANCEL
              : Http2Error.ENHANCE_YOUR_CALM;
      if (!http2.remote().flowController().hasFlowControlled(stream)
          && stream.state().localSideOpen()) {
        Http2Headers trailers = new DefaultHttp2Headers();
        if (!stream.isHeadersSent()) {
          trailers.status("200").set("content-type", "application/grpc");
        }
        trailers.setInt("grpc-status", status.getCode().value());
        trailers.set("grpc-message", String.valueOf(status.getDescription()));
        var _ = grpc.encoder().writeHeaders(ctx, stream.id(), trailers, 0, true, ctx.newPromise());
        reset = Http2Error.NO_ERROR;
      }
      reset(reset);
    }

    private void reset(Http2Error error) {
      if (stream.state() != Http2Stream.State.CLOSED) {
        var _ = grpc.resetStream(ctx, stream.id(), error.code(), ctx.newPromise());
        stream.close(); // drops its data even if the socket has no room for the reset
      }
      grpc.flush(ctx);
    }

    /**
     * Accounts for received bytes that are no longer in network buffers. gRPC moves a paused call's
     * small frames to the heap, but flow control still counts them.
     */
    private void accountUnreadRequests() {
      int unreadBytes = http2.local().flowController().unconsumedBytes(stream);
      long newOnHeapBytes = Math.max(0, unreadBytes - (buffers.bytes() - onHeapBytes));
      if (newOnHeapBytes != onHeapBytes) {
        buffers.addExternal(newOnHeapBytes - onHeapBytes);
        onHeapBytes = newOnHeapBytes;
      }
    }

    private boolean cancelIfUnread() {
      accountUnreadRequests();
      int window = http2.remote().flowController().windowSize(stream);
      if (window != sendWindow) {
        sendWindow = window;
        // Count any progress: on a slow link, sending one buffer may take longer than the timeout.
        onClientRead();
      }
      boolean queued = http2.remote().flowController().hasFlowControlled(stream);
      unreadChecks = queued ? unreadChecks + 1 : 0;
      buffers.setUnreadNanos(Math.max(0, unreadChecks - 1) * checkNanos);
      if (unreadChecks > CHECKS_PER_TIMEOUT
          && (memory.isUsingScarceMemory() || buffers.isUsingScarceMemory())) {
        scheduleEnd(UNREAD);
        return true;
      }
      return false;
    }

    /** Called when the client has read some of the responses. */
    private void onClientRead() {
      unreadChecks = 0;
      buffers.setUnreadNanos(0);
      buffers.onProgress();
    }

    private void onClosed() {
      buffers.closeCall();
      if (counted) {
        countedCalls--;
        limits.calls().release(1);
      }
    }
  }

  private final GrpcHttp2ConnectionHandler grpc;
  private final Http2Connection http2;
  private final IntObjectMap<Call> calls = new IntObjectHashMap<>();
  private final BufferAccount account;
  private final Limits limits;
  private final long checkNanos;
  private final AtomicLong unsentBytes = new AtomicLong();
  private int countedCalls;
  private int checksWhileClosing;

  ConnectionCalls(GrpcHttp2ConnectionHandler grpc, BufferAccount account, Limits limits) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.http2 = grpc.connection();
    this.account = account;
    this.limits = limits;
    this.checkNanos = limits.stallTimeout().toNanos() / CHECKS_PER_TIMEOUT;
  }

  void install(Channel channel) {
    grpc.decoder().frameListener(this);
    // gRPC's own cumulator would keep the read buffer of every piece of a partial frame.
    grpc.setCumulator(ByteToMessageDecoder.MERGE_CUMULATOR);
    // Otherwise reads that end within a frame grow the buffer to a megabyte.
    grpc.setDiscardAfterReads(1);
    http2.addListener(
        new Http2ConnectionAdapter() {
          @Override
          public void onStreamHalfClosed(Http2Stream stream) {
            Call call = stream.state().localSideOpen() ? null : calls.get(stream.id());
            if (call != null && call.resetAfterTrailers) {
              channel.eventLoop().execute(() -> call.reset(Http2Error.NO_ERROR));
            }
          }

          @Override
          public void onStreamClosed(Http2Stream stream) {
            Call call = calls.remove(stream.id());
            if (call != null) {
              call.onClosed();
            }
          }
        });
    Future<?> checks =
        channel
            .eventLoop()
            .scheduleWithFixedDelay(
                () -> check(channel), checkNanos, checkNanos, TimeUnit.NANOSECONDS);
    channel.closeFuture().addListener(_ -> checks.cancel(false));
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
      boolean endOfStream)
      throws Http2Exception {
    if (headers.size() > MAX_HEADERS || calls.containsKey(streamId)) {
      throw Http2Exception.connectionError(
          Http2Error.ENHANCE_YOUR_CALM,
          "a call may have at most %d headers, and no trailers",
          MAX_HEADERS);
    }
    Call call = new Call(ctx, http2.stream(streamId));
    calls.put(streamId, call);
    String path = String.valueOf(headers.path());
    call.resetAfterTrailers = path.equals(TSO_PATH);
    if (path.equals(OversizedBatches.PATH)) {
      call.oversized = new OversizedBatches(limits.maxMessageBytes());
    }
    if (limits.peerPaths().contains(path)) {
      call.buffers.markPeer();
    } else if (http2.numActiveStreams() > UNCOUNTED_CALLS && !tryCount(call)) {
      call.end(TOO_MANY_CALLS);
      return;
    }
    // gRPC captures the channel's current allocator to serialize the call's responses.
    ctx.channel().config().setAllocator(call.buffers);
    OPENING.set(call);
    try {
      super.onHeadersRead(
          ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
    } finally {
      OPENING.set(null);
      ctx.channel().config().setAllocator(account);
    }
  }

  private boolean tryCount(Call call) {
    MemoryQuota open = limits.calls();
    long free = open.limitBytes() - open.usedBytes();
    call.counted = MemoryQuota.fitsFairShare(countedCalls, 1, free) && open.tryAcquire(1);
    countedCalls += call.counted ? 1 : 0;
    return call.counted;
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Call call = calls.get(streamId);
    if (call == null || call.buffers.isPeer()) {
      return super.onDataRead(ctx, streamId, data, padding, endOfStream);
    }
    // Copy the frame: gRPC may retain it, which would pin a read buffer that other calls share.
    int length = data.readableBytes();
    int capacity = length + (call.oversized == null ? 0 : call.oversized.pendingBytes());
    ByteBuf copy = call.buffers.directBuffer(capacity, capacity);
    try {
      int discarded = 0;
      if (call.oversized == null) {
        copy.writeBytes(data, data.readerIndex(), length);
      } else {
        discarded = call.oversized.filter(data.slice(), copy);
      }
      call.buffers.onProgress();
      if (!call.buffers.admit()) {
        return length + padding;
      }
      if (discarded > 0
          && ctx.pipeline().get(DirectStreams.class) instanceof DirectStreams direct) {
        direct.onDiscarded(call.stream, discarded);
      }
      int processed =
          copy.isReadable() || length == 0 || endOfStream
              ? super.onDataRead(ctx, streamId, copy, padding, endOfStream)
              : padding;
      call.accountUnreadRequests();
      return processed + discarded;
    } catch (InvalidProtocolBufferException e) {
      call.end(Status.RESOURCE_EXHAUSTED.withDescription(e.getMessage()));
      return length + padding;
    } finally {
      copy.release();
    }
  }

  @Override
  public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int increment)
      throws Http2Exception {
    Call call = calls.get(streamId);
    if (call != null) {
      call.onClientRead();
    }
    super.onWindowUpdateRead(ctx, streamId, increment);
  }

  private void check(Channel channel) {
    int cancelled = 0;
    for (Call call : calls.values()) {
      cancelled += call.cancelIfUnread() ? 1 : 0;
    }
    if (cancelled > 0) {
      LOG.atWarn()
          .addKeyValue("client", channel.remoteAddress())
          .addKeyValue("calls", cancelled)
          .addKeyValue("unsent_bytes", unsentBytes.get())
          .log("cancelling gRPC calls: the client has stopped reading their responses");
    }
    // After a keepalive timeout, gRPC waits forever to write its GOAWAY to a full socket.
    if (http2.goAwaySent()
        && http2.numActiveStreams() == 0
        && ++checksWhileClosing > CHECKS_PER_TIMEOUT) {
      NetworkBuffers.abort(channel);
    }
  }
}
