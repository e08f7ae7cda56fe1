package io.rutile.rpc.server;

import io.grpc.Context;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.buffers.BufferAccount;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The memory that one gRPC call has reserved from the server's request quota. It covers the request
 * of a call that sends only one (a {@link RequestReservation}), a stream's large message while it
 * is being handled, and the call's {@link UnsentResponses}. A service with a long-lived stream must
 * itself account for what it keeps after handling a message.
 *
 * <p>Owned by the call, although gRPC may end the call from another thread.
 */
final class CallMemory extends ServerStreamTracer {
  private static final Context.Key<CallMemory> KEY = Context.key("rutile-call-memory");

  final BufferAccount buffers;
  final RequestReservation request;

  /** Ends the call from any thread, even while its service is sending. */
  final Consumer<Status> abort;

  private final MemoryQuota quota;
  private final UnsentResponses unsent;
  private volatile MethodType type = MethodType.UNKNOWN;
  private volatile @Nullable Status rejection;

  /** Owned by the thread that decodes and handles the stream's current message. */
  private long streamedBytes;

  CallMemory(
      MemoryQuota quota,
      AtomicLong connectionUnsent,
      BufferAccount buffers,
      Consumer<Status> abort) {
    this.quota = quota;
    this.buffers = buffers;
    this.abort = abort;
    this.request = new RequestReservation(quota);
    this.unsent = new UnsentResponses(quota, connectionUnsent);
  }

  /** Returns the current call's instance. Valid only within a call of a {@link OnePortServer}. */
  static CallMemory current() {
    return Objects.requireNonNull(KEY.get());
  }

  /** The status with which the call's request was rejected, or null if it was not. */
  @Nullable Status rejection() {
    return rejection;
  }

  /**
   * Whether this call holds request memory while over a quarter of the quota is in use, so that
   * other calls may need it.
   */
  boolean isUsingScarceMemory() {
    return unsent.bytes() + request.bytes() > 0 && quota.usedBytes() > quota.limitBytes() / 4;
  }

  /** Reserves more encoded bytes for the current message. Returns false if the call is rejected. */
  boolean reserveEncoded(int bytes) {
    // If the call sends only one request, it was already reserved when gRPC reported its size.
    return type.clientSendsOneMessage() ? rejection == null : reserve(bytes);
  }

  /**
   * Raises the current message's reservation to its decoded size. Returns false if the call is
   * rejected.
   */
  boolean reserveDecoded(long decodedBytes) {
    if (decodedBytes > quota.messageLimitBytes()) {
      return rejectPermanently(decodedBytes);
    }
    long reservedBytes = request.bytes() + streamedBytes;
    return reserve(Math.max(0, quota.messageBytes(reservedBytes, decodedBytes) - reservedBytes));
  }

  /**
   * Releases a stream message's reservation, once the service has handled the message or will never
   * see it.
   */
  void releaseStreamed() {
    if (streamedBytes > 0) {
      quota.release(streamedBytes);
      streamedBytes = 0;
    }
  }

  private boolean reserve(long bytes) {
    if (bytes > quota.limitBytes()) {
      return rejectPermanently(bytes);
    }
    if (!quota.tryAcquire(bytes)) {
      rejection = Status.RESOURCE_EXHAUSTED.withDescription(quota.quotaExceededMessage());
    } else if (type.clientSendsOneMessage()) {
      request.add(bytes);
    } else {
      streamedBytes += bytes;
    }
    return rejection == null;
  }

  /** Rejects the call with INVALID_ARGUMENT, since clients would retry RESOURCE_EXHAUSTED. */
  private boolean rejectPermanently(long bytes) {
    rejection = Status.INVALID_ARGUMENT.withDescription(quota.tooLargeMessage(bytes));
    return false;
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValues(
        KEY, this, UnsentResponses.KEY, unsent, RequestReservation.KEY, request);
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    type = call.getMethodDescriptor().getType();
  }

  @Override
  public void inboundUncompressedSize(long bytes) {
    if (type.clientSendsOneMessage()) {
      var _ = reserve(bytes);
    }
  }

  @Override
  public void outboundUncompressedSize(long bytes) {
    if (type == MethodType.UNARY) {
      unsent.charge(bytes);
    }
  }

  @Override
  public void streamClosed(Status status) {
    unsent.onCallEnded();
    request.release();
  }
}
