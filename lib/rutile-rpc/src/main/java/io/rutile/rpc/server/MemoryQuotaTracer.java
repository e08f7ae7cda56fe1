package io.rutile.rpc.server;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes of one unary call: the request's from its arrival, as a {@link
 * RequestReservation}, and the response's from when it is written until the transport has passed it
 * on. Sizes come from the framing, so no message is measured twice. A service with a long-lived
 * stream accounts for what it keeps after handling a message. Owned by the call; gRPC may end the
 * call from another thread.
 */
final class MemoryQuotaTracer extends ServerStreamTracer {
  private static final Context.Key<MemoryQuotaTracer> KEY = Context.key("rutile-memory-quota");

  private final MemoryQuota quota;
  private final StalledStreams.@Nullable Call stream = StalledStreams.watchNewCall();
  private final UnsentResponses unsent;
  private final RequestReservation request;
  private volatile boolean unary;
  private volatile boolean oneRequest;
  private volatile @Nullable Status refusal;

  /** Owned by the thread that decodes and handles the stream's current message. */
  private long streamedBytes;

  private MemoryQuotaTracer(MemoryQuota quota) {
    this.quota = quota;
    this.request = new RequestReservation(quota);
    this.unsent = stream == null ? new UnsentResponses(quota, new AtomicLong()) : stream.unsent;
  }

  static ServerStreamTracer.Factory factory(MemoryQuota quota) {
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
        return new MemoryQuotaTracer(quota);
      }
    };
  }

  static StalledStreams.@Nullable Call currentStream() {
    MemoryQuotaTracer tracer = KEY.get();
    return tracer == null ? null : tracer.stream;
  }

  /** Why the current call's request was refused, or null. */
  static @Nullable Status currentRefusal() {
    MemoryQuotaTracer tracer = KEY.get();
    return tracer == null ? null : tracer.refusal;
  }

  /** Raises what the current call holds to the decoded size of its request, or refuses the call. */
  static boolean reserveForCurrentCall(long bytes) {
    MemoryQuotaTracer tracer = KEY.get();
    if (tracer == null) {
      return true;
    }
    if (bytes > tracer.quota.messageLimitBytes()) {
      tracer.refusePermanently(bytes);
    } else {
      long encoded = tracer.request.bytes();
      tracer.reserve(Math.max(0, tracer.quota.messageBytes(encoded, bytes) - encoded));
    }
    return tracer.refusal == null;
  }

  /** Reserves a stream's large message until {@link #releaseStreamed}, or refuses the call. */
  static boolean reserveStreamed(int encodedBytes, long decodedBytes) {
    MemoryQuotaTracer tracer = KEY.get();
    if (tracer == null || encodedBytes < DecodedSize.SCANNED_FROM_BYTES) {
      return true;
    }
    long bytes =
        Math.max(0, tracer.quota.messageBytes(encodedBytes, decodedBytes) - tracer.streamedBytes);
    if (decodedBytes > tracer.quota.messageLimitBytes()) {
      tracer.refusePermanently(decodedBytes);
    } else if (tracer.acquireOrRefuse(bytes)) {
      tracer.streamedBytes += bytes;
    }
    return tracer.refusal == null;
  }

  /** Reserves undecoded bytes of a message until {@link #releaseStreamed}, or refuses the call. */
  static boolean reserveEncoded(int bytes) {
    MemoryQuotaTracer tracer = KEY.get();
    // A single request is reserved as gRPC reports its size.
    if (tracer != null && !tracer.oneRequest && tracer.acquireOrRefuse(bytes)) {
      tracer.streamedBytes += bytes;
    }
    return currentRefusal() == null;
  }

  static void releaseStreamed() {
    MemoryQuotaTracer tracer = KEY.get();
    if (tracer != null && tracer.streamedBytes > 0) {
      tracer.quota.release(tracer.streamedBytes);
      tracer.streamedBytes = 0;
    }
  }

  private void reserve(long bytes) {
    if (bytes > quota.limitBytes()) {
      refusePermanently(bytes);
    } else if (acquireOrRefuse(bytes)) {
      request.add(bytes);
    }
  }

  private boolean acquireOrRefuse(long bytes) {
    boolean acquired = quota.tryAcquire(bytes);
    if (!acquired) {
      refusal = Status.RESOURCE_EXHAUSTED.withDescription(quota.refusal());
    }
    return acquired;
  }

  /** Not RESOURCE_EXHAUSTED, which clients retry. */
  private void refusePermanently(long bytes) {
    refusal = Status.INVALID_ARGUMENT.withDescription(quota.tooLarge(bytes));
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValues(
        KEY, this, UnsentResponses.KEY, unsent, RequestReservation.KEY, request);
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    unary = call.getMethodDescriptor().getType() == MethodType.UNARY;
    oneRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  @Override
  public void inboundUncompressedSize(long bytes) {
    if (oneRequest) {
      reserve(bytes);
    }
  }

  @Override
  public void outboundUncompressedSize(long bytes) {
    if (unary) {
      unsent.charge(bytes);
    }
  }

  @Override
  public void outboundMessageSent(int number, long wireBytes, long uncompressedBytes) {
    if (stream != null) {
      stream.onFramed(wireBytes, uncompressedBytes);
    }
  }

  @Override
  public void streamClosed(Status status) {
    if (stream != null) {
      stream.onEnded();
    }
    unsent.onCallEnded();
    request.release();
  }
}
