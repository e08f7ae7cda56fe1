package io.rutile.rpc.server;

import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.FastThreadLocal;
import io.rutile.base.clock.Clock;
import io.rutile.base.log.LogThrottle;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.http.ConnectionBuffers;
import io.rutile.rpc.http.ReadBuffers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cancels the calls of a connection whose client has stopped reading their {@link UnsentResponses},
 * if over a quarter of the quota is in use. A call whose responses hold only network buffers is
 * cancelled once half of the {@link TransportQuota} is.
 *
 * <p>It works below gRPC for two reasons. gRPC would queue a call's status behind its unread data,
 * and free nothing. And it reports progress by whole messages, so a slow link would look stalled.
 *
 * <p>Owned by the connection's event loop.
 */
final class StalledStreams extends ChannelDuplexHandler {
  private static final Logger LOG = LoggerFactory.getLogger(StalledStreams.class);
  private static final LogThrottle REFUSALS =
      new LogThrottle(Clock.system(), Duration.ofMinutes(1));
  private static final int CHECKS_PER_TIMEOUT = 3;
  private static final long THROTTLE_MILLIS = 100;

  /** Flow control stops filling a socket's queue before this size. */
  private static final long MAX_SOCKET_BYTES = 128 << 10;

  /** Several times the heap that the promises and listeners of a queued frame take. */
  private static final long CONTROL_FRAME_BYTES = 512;

  /** Covers the buffers that Netty allocates for frame headers. */
  private static final int SLACK_BYTES = 256;

  /** The handler whose frames gRPC is reading on this thread. */
  private static final FastThreadLocal<@Nullable StalledStreams> READING = new FastThreadLocal<>();

  /** The responses of one call. Its methods are safe for use by any thread. */
  final class Call {
    final UnsentResponses unsent = new UnsentResponses(quota, unsentBytes);
    private final Http2Stream stream;
    private long stalledChecks;

    // Guarded by the monitor.
    private final SmallResponses small = new SmallResponses(transport);
    private long bufferedBytes;
    private long proxiedBytes;
    private boolean throttled;
    private boolean serializing;
    private boolean holdsRequestMemory;
    private boolean refused;
    private boolean ended;

    private Call(Http2Stream stream) {
      this.stream = stream;
    }

    /**
     * @param oneRequest whether a handler holds request memory while it waits for the client
     */
    synchronized boolean reserveOrReset(long bytes, boolean oneRequest) {
      if (!addOrReset(bytes)) {
        return false;
      }
      bufferedBytes += bytes;
      if (throttled) {
        transport.addThrottled(bytes);
      }
      serializing = true;
      holdsRequestMemory = oneRequest;
      return true;
    }

    /** Reserves buffers that a {@link CallProxy} holds on its connection to the other server. */
    synchronized boolean reserveProxiedOrReset(long bytes) {
      if (!addOrReset(bytes)) {
        return false;
      }
      proxiedBytes += bytes;
      return true;
    }

    synchronized void releaseProxied(long bytes) {
      if (!ended && bytes > 0) {
        proxiedBytes -= bytes;
        buffers.add(-bytes);
      }
    }

    synchronized boolean admitSmallOrReset(int bytes) {
      // gRPC itself drops what is sent after the end.
      return ended || (!refused && resetUnless(transport.admitsSmall(bytes, !small.isEmpty())));
    }

    synchronized void onFramed(long wireBytes, long uncompressedBytes) {
      if (!ended) {
        small.onFramed(wireBytes, uncompressedBytes);
      }
    }

    private synchronized void onWritten(int bytes) {
      small.onWritten(bytes);
    }

    private boolean addOrReset(long bytes) {
      return !ended && !refused && resetUnless(buffers.tryAddBeyondShare(bytes));
    }

    private boolean resetUnless(boolean fits) {
      refused = !fits;
      if (refused) {
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        ctx.executor().execute(() -> refuse(ctx, stream));
      }
      return !refused;
    }

    /** Ends the call with that status. Its service sees a cancellation. */
    void end(Status status) {
      ChannelHandlerContext ctx = Objects.requireNonNull(context);
      ctx.executor()
          .execute(() -> {
            try {
              if (stream.state() != Http2Stream.State.CLOSED) {
                CallRefusal.send(
                    grpc,
                    ctx.pipeline().context(grpc),
                    stream,
                    status.getCode(),
                    String.valueOf(status.getDescription()));
              }
            } catch (Http2Exception | RuntimeException e) {
              ctx.fireExceptionCaught(e);
            }
          });
    }

    synchronized SendThrottle throttle() {
      throttled = true;
      return retry -> {
        if (!transport.isThrottling()) {
          return false;
        }
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        var _ = ctx.executor().schedule(retry, THROTTLE_MILLIS, TimeUnit.MILLISECONDS);
        return true;
      };
    }

    synchronized void onSerialized() {
      serializing = false;
    }

    synchronized void releaseIfSent(ServerCall<?, ?> call) {
      if (bufferedBytes > 0 && !serializing && call.isReady()) {
        small.onLargeReleased();
        release();
      }
    }

    synchronized void onEnded() {
      releaseProxied(proxiedBytes);
      ended = true;
      small.onEnded();
      if (bufferedBytes > 0) {
        release();
      }
    }

    private void release() {
      buffers.add(-bufferedBytes);
      if (throttled) {
        transport.addThrottled(-bufferedBytes);
      }
      bufferedBytes = 0;
    }

    private synchronized boolean holdsScarceMemory() {
      boolean requests = unsent.bytes() > 0 || (bufferedBytes > 0 && holdsRequestMemory);
      return (requests && quota.usedBytes() > quota.limitBytes() / 4)
          || ((bufferedBytes + proxiedBytes > 0 || !small.isEmpty()) && transport.isHalfFull());
    }
  }

  private final GrpcHttp2ConnectionHandler grpc;
  private final Http2Connection connection;
  private final Http2Connection.PropertyKey callKey;
  private final MemoryQuota quota;
  private final long checkNanos;
  private final AtomicLong unsentBytes = new AtomicLong();
  private final FrameScanner outbound = new FrameScanner(0);
  private final TransportQuota transport;
  private final TransportQuota.Account buffers;
  private final ConnectionBuffers.Account account;
  private volatile @Nullable ChannelHandlerContext context;
  private long socketBytes;
  private int checksWhileClosing;

  // Frames other than DATA, which flow control does not limit.
  private long unflushedControlBytes;
  private long queuedControlBytes;

  StalledStreams(
      GrpcHttp2ConnectionHandler grpc,
      MemoryQuota quota,
      TransportQuota transport,
      ConnectionBuffers.Account account,
      Duration timeout) {
    this.account = account;
    this.transport = transport;
    this.buffers = transport.newBufferAccount();
    this.grpc = grpc;
    this.connection = grpc.connection();
    this.callKey = connection.newKey();
    this.quota = quota;
    this.checkNanos = timeout.toNanos() / CHECKS_PER_TIMEOUT;
  }

  /** Starts to watch the call whose headers gRPC is reading on this thread. */
  static @Nullable Call watchNewCall() {
    StalledStreams reading = READING.get();
    return reading == null ? null : reading.watchNewest();
  }

  private Call watchNewest() {
    Call call = new Call(connection.stream(connection.remote().lastStreamCreated()));
    call.stream.setProperty(callKey, call);
    return call;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    account.include(() -> queuedControlBytes);
    Future<?> checks =
        ctx.executor()
            .scheduleWithFixedDelay(() -> check(ctx), checkNanos, checkNanos, TimeUnit.NANOSECONDS);
    ctx.channel()
        .closeFuture()
        .addListener(_ -> {
          checks.cancel(false);
          recountSocket(ctx);
        });
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    READING.set(this);
    try {
      ctx.fireChannelRead(message);
    } finally {
      READING.set(null);
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    ByteBuf bytes = (ByteBuf) message;
    int at = bytes.readerIndex();
    while ((at = outbound.nextHeader(bytes, at)) >= 0) {
      if (outbound.type() != Http2FrameTypes.DATA) {
        unflushedControlBytes += CONTROL_FRAME_BYTES + 2L * outbound.length();
        if (outbound.type() == Http2FrameTypes.RST_STREAM) {
          closeSoon(ctx, connection.stream(outbound.streamId()));
        }
        continue;
      }
      Http2Stream stream = connection.stream(outbound.streamId());
      Call call = stream == null ? null : stream.getProperty(callKey);
      if (call != null && outbound.length() > 0) {
        call.stalledChecks = 0;
        call.onWritten(outbound.length());
      }
    }
    var _ = ctx.write(compact(ctx, bytes), promise);
  }

  /** Netty keeps a reset stream's data until the socket takes the reset, but its call has ended. */
  private static void closeSoon(ChannelHandlerContext ctx, @Nullable Http2Stream stream) {
    if (stream != null) {
      ctx.executor().execute(stream::close);
    }
  }

  /**
   * In a full socket's queue, a frame would pin the buffers that it was cut from, beyond its call's
   * end.
   */
  private static ByteBuf compact(ChannelHandlerContext ctx, ByteBuf bytes) {
    int length = bytes.readableBytes();
    if (bytes.isContiguous() && ReadBuffers.pinnedBytes(bytes) <= 2 * length + SLACK_BYTES) {
      return bytes;
    }
    try {
      ByteBuf copy = ctx.alloc().ioBuffer(length).writeBytes(bytes);
      bytes.release();
      return copy;
    } catch (OutOfMemoryError e) {
      return bytes; // The frame's header is queued already.
    }
  }

  @Override
  public void flush(ChannelHandlerContext ctx) {
    long control = unflushedControlBytes;
    unflushedControlBytes = 0;
    ctx.flush();
    recountSocket(ctx);
    if (control > 0 && socketBytes > 0) {
      queuedControlBytes += control;
      // The empty write completes once the socket has taken everything before it.
      ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> queuedControlBytes -= control);
      account.recount();
    }
  }

  /** Counts what a full socket has left queued, until the next flush or check. */
  private void recountSocket(ChannelHandlerContext ctx) {
    ChannelOutboundBuffer queue = ctx.channel().unsafe().outboundBuffer(); // null once closed
    long bytes = queue == null ? 0 : Math.min(queue.totalPendingWriteBytes(), MAX_SOCKET_BYTES);
    if (bytes != socketBytes) {
      transport.addSmall(bytes - socketBytes);
      socketBytes = bytes;
      account.recount();
    }
  }

  private void check(ChannelHandlerContext ctx) {
    recountSocket(ctx);
    // After a keepalive timeout, gRPC waits forever for a full socket to take its GOAWAY.
    if (socketBytes > 0
        && connection.goAwaySent()
        && connection.numActiveStreams() == 0
        && ++checksWhileClosing > CHECKS_PER_TIMEOUT) {
      var _ = ctx.pipeline().firstContext().close();
      return;
    }
    List<Http2Stream> stalled = new ArrayList<>();
    try {
      connection.forEachActiveStream(stream -> {
        Call call = stream.getProperty(callKey);
        if (call != null
            && connection.remote().flowController().hasFlowControlled(stream)
            && ++call.stalledChecks > CHECKS_PER_TIMEOUT
            && call.holdsScarceMemory()) {
          stalled.add(stream);
        }
        return true;
      });
      if (!stalled.isEmpty()) {
        cancel(ctx.pipeline().context(grpc), stalled);
      }
    } catch (Http2Exception | RuntimeException e) {
      ctx.fireExceptionCaught(e);
    }
  }

  private void cancel(ChannelHandlerContext ctx, List<Http2Stream> streams) throws Http2Exception {
    LOG.atWarn()
        .addKeyValue("client", ctx.channel().remoteAddress())
        .addKeyValue("calls", streams.size())
        .addKeyValue("unsent_bytes", unsentBytes.get())
        .log("cancelling gRPC calls: the client has stopped reading their responses");
    reset(ctx, streams, Http2Error.CANCEL.code());
  }

  private void refuse(ChannelHandlerContext ctx, Http2Stream stream) {
    if (stream.state() == Http2Stream.State.CLOSED) {
      return;
    }
    long calls = REFUSALS.record();
    if (calls > 0) {
      LOG.atWarn()
          .addKeyValue("last_client", ctx.channel().remoteAddress())
          .addKeyValue("calls", calls)
          .log("resetting gRPC calls: no network buffers are left for their responses");
    }
    try {
      // Clients read this code as RESOURCE_EXHAUSTED.
      reset(ctx.pipeline().context(grpc), List.of(stream), Http2Error.ENHANCE_YOUR_CALM.code());
    } catch (Http2Exception | RuntimeException e) {
      ctx.fireExceptionCaught(e);
    }
  }

  private void reset(ChannelHandlerContext ctx, List<Http2Stream> streams, long code)
      throws Http2Exception {
    for (Http2Stream stream : streams) {
      grpc.decoder().frameListener().onRstStreamRead(ctx, stream.id(), code); // tells the service
      var _ = grpc.resetStream(ctx, stream.id(), code, ctx.newPromise());
      stream.close(); // drops its data even if the socket has no room for the reset
    }
    grpc.flush(ctx);
  }
}
