package io.rutile.pd.service;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.server.DecodedSize;
import io.rutile.rpc.server.RequestReservation;
import io.rutile.rpc.server.ServiceMethods;
import java.util.Objects;
import java.util.Set;

/**
 * Charges the request quota while a handler runs, since PD's handlers may wait for a commit or the
 * cluster loop. The server itself charges neither a stream's messages nor a cancelled call.
 * Thread-safe.
 */
public final class HandlerQuota implements ServerInterceptor {
  /** The objects of a call and its waiting thread. */
  private static final long HANDLER_BYTES = 4 << 10;

  private static final int LARGE_MESSAGE_BYTES = 4 << 10;

  /** Streams that stop reading requests while their responses are unread. */
  private static final Set<String> PACED =
      Set.of("Tso", "QueryRegion", "LeaseKeepAlive", "AcquireTokenBuckets");

  /** Their responses are tiny, and each takes many times its size in the transport. */
  private static final int PACED_UNSENT_BYTES = 4 << 10;

  private static final Status NO_ROOM =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "the message does not fit PD's memory quota; retry later or send smaller batches");

  private final MemoryQuota quota;

  /**
   * @param quota the server's request quota
   */
  public HandlerQuota(MemoryQuota quota) {
    this.quota = quota;
  }

  /**
   * Declares a service's client streams as bidirectional. That is the same on the wire, and makes
   * the server measure their messages before it decodes them.
   */
  public static ServerServiceDefinition measuringUploads(ServerServiceDefinition service) {
    return ServiceMethods.replace(
        service,
        service.getMethods().stream()
            .filter(method -> method.getMethodDescriptor().getType() == MethodType.CLIENT_STREAMING)
            .map(HandlerQuota::bidirectional)
            .toArray(ServerMethodDefinition<?, ?>[]::new));
  }

  private static <Q, R> ServerMethodDefinition<Q, R> bidirectional(
      ServerMethodDefinition<Q, R> method) {
    return ServerMethodDefinition.create(
        method.getMethodDescriptor().toBuilder().setType(MethodType.BIDI_STREAMING).build(),
        method.getServerCallHandler());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (call.getMethodDescriptor().getType().clientSendsOneMessage()) {
      return new SingleRequest<>(next.startCall(call, headers));
    }
    if (PACED.contains(Objects.requireNonNull(call.getMethodDescriptor().getBareMethodName()))) {
      call.setOnReadyThreshold(PACED_UNSENT_BYTES);
    }
    RefusableCall<Q, R> stream = new RefusableCall<>(call);
    return new StreamedRequests<>(next.startCall(stream, headers), stream);
  }

  private final class SingleRequest<Q> extends SimpleForwardingServerCallListener<Q> {
    SingleRequest(ServerCall.Listener<Q> next) {
      super(next);
    }

    @Override
    public void onHalfClose() {
      RequestReservation request = RequestReservation.ofCurrentCall();
      request.retain();
      quota.charge(HANDLER_BYTES);
      try {
        super.onHalfClose();
      } finally {
        quota.release(HANDLER_BYTES);
        request.release();
      }
    }
  }

  private final class StreamedRequests<Q> extends SimpleForwardingServerCallListener<Q> {
    private final RefusableCall<Q, ?> call;

    StreamedRequests(ServerCall.Listener<Q> next, RefusableCall<Q, ?> call) {
      super(next);
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      if (call.closed) {
        return;
      }
      Message request = (Message) message;
      int length = request.getSerializedSize();
      if (length < LARGE_MESSAGE_BYTES) {
        super.onMessage(message);
        return;
      }
      long bytes = DecodedSize.of(request.getDescriptorForType(), request.toByteArray(), 0, length);
      if (!quota.tryAcquire(bytes)) {
        call.close(NO_ROOM, new Metadata());
        return;
      }
      try {
        super.onMessage(message);
      } finally {
        quota.release(bytes);
      }
    }
  }

  /** Ignores what its service sends after a refusal. Guarded by {@code this}. */
  private static final class RefusableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private volatile boolean closed;

    RefusableCall(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!closed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R response) {
      if (!closed) {
        super.sendMessage(response);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }
}
