package io.rutile.rpc.server;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.buffers.BufferAccount;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * Enforces the memory reservations in a call's {@link CallMemory}, between gRPC and the service.
 * While the request quota is exhausted, it rejects all new calls except streams from other cluster
 * nodes.
 */
record MemoryQuotaInterceptor(MemoryQuota quota) implements ServerInterceptor {
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    CallMemory memory = CallMemory.current();
    if (quota.isExhausted() && !memory.buffers.isPeer()) {
      call.close(
          Status.RESOURCE_EXHAUSTED.withDescription(quota.quotaExceededMessage()), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    ReservingCall<Q, R> responses = new ReservingCall<>(call, memory.buffers);
    return new RequestListener<>(next.startCall(responses, headers), responses, memory);
  }

  static <M> int sizeOf(M message, Marshaller<M> marshaller) {
    if (message instanceof MessageLite proto) {
      return proto.getSerializedSize();
    }
    try (InputStream stream = marshaller.stream(message)) {
      return stream.available();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Reserves network buffers for each response before it is serialized. A call that is evicted for
   * lack of buffers sends nothing more, so its client gets an error after an unbroken prefix of the
   * responses. Guarded by {@code this}.
   */
  private static final class ReservingCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final BufferAccount buffers;
    private boolean unflushed;
    private boolean discarded;

    ReservingCall(ServerCall<Q, R> call, BufferAccount buffers) {
      super(call);
      this.buffers = buffers;
    }

    @Override
    public synchronized void sendMessage(R message) {
      buffers.reserve(sizeOf(message, getMethodDescriptor().getResponseMarshaller()));
      try {
        if (!discarded && buffers.admit()) {
          super.sendMessage(message);
          unflushed = true;
        }
      } finally {
        buffers.releaseReservation();
      }
    }

    @Override
    public boolean isReady() {
      return !buffers.isEvicted() && super.isReady();
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!discarded && !buffers.isEvicted()) {
        unflushed = false;
        super.close(status, trailers);
      }
    }

    /**
     * Drops further responses. gRPC holds the last buffer of a single response until the call is
     * closed, so the call must be closed or the buffer leaks.
     */
    synchronized void discard() {
      discarded = true;
      if (unflushed) {
        super.close(Status.CANCELLED, new Metadata());
      }
    }
  }

  /** Hides a rejected message, and all later messages, from the service. */
  private static final class RequestListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ReservingCall<Q, ?> call;
    private final CallMemory memory;
    private boolean rejected;

    RequestListener(ServerCall.Listener<Q> service, ReservingCall<Q, ?> call, CallMemory memory) {
      super(service);
      this.call = call;
      this.memory = memory;
    }

    @Override
    public void onMessage(Q message) {
      Status rejection = memory.rejection();
      if (rejection == null) {
        try {
          super.onMessage(message);
        } finally {
          memory.releaseStreamed();
        }
      } else if (!rejected) {
        rejected = true;
        if (call.getMethodDescriptor().getType().clientSendsOneMessage()) {
          call.close(rejection, new Metadata());
        } else {
          memory.abort.accept(rejection);
        }
      }
    }

    @Override
    public void onHalfClose() {
      if (!rejected) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      try {
        if (call.getMethodDescriptor().getType().serverSendsOneMessage()) {
          call.discard();
        }
      } finally {
        super.onCancel();
      }
    }
  }
}
