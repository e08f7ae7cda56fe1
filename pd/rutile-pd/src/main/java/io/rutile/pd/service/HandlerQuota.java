package io.rutile.pd.service;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.server.RequestReservation;
import io.rutile.rpc.server.ServiceMethods;
import java.util.Objects;
import java.util.Set;

/**
 * An interceptor that charges the request memory quota while a handler runs, since PD's handlers
 * may wait for a commit or for the cluster loop. The gRPC server's own accounting does not cover a
 * handler whose call has been cancelled. Thread-safe.
 */
public final class HandlerQuota implements ServerInterceptor {
  /** The estimated heap size of a call and its waiting thread. */
  private static final long HANDLER_BYTES = 4 << 10;

  /**
   * The backpressure threshold for streams of small responses. It is low because each response
   * takes far more heap than its serialized size.
   */
  private static final int PAUSE_BYTES = 4 << 10;

  private static final Set<String> SMALL_RESPONSES =
      Set.of(
          "Tso",
          "LeaseKeepAlive",
          "QueryRegion",
          "AcquireTokenBuckets",
          "Watch",
          "WatchGCSafePointV2",
          "WatchGlobalConfig",
          "WatchKeyspaces");

  private final MemoryQuota quota;

  /** {@code quota} is the server's request quota. */
  public HandlerQuota(MemoryQuota quota) {
    this.quota = quota;
  }

  /**
   * Declares a service's client streams as bidirectional. That is the same on the wire, and makes
   * the server reserve quota for their messages before it decodes them.
   */
  public static ServerServiceDefinition withUploadAccounting(ServerServiceDefinition service) {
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
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    if (SMALL_RESPONSES.contains(Objects.requireNonNullElse(method.getBareMethodName(), ""))) {
      call.setOnReadyThreshold(PAUSE_BYTES);
    }
    ServerCall.Listener<Q> handler = next.startCall(call, headers);
    return method.getType().clientSendsOneMessage() ? new SingleRequest<>(handler) : handler;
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
}
