package io.rutile.meta.etcd;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/**
 * The heap of all watches. Thread-safe.
 *
 * <p>An etcd stream charges each of its watches. In PD's own protocols a call is one watch, which
 * this interceptor charges.
 */
public final class WatchQuota extends ConnectionQuota implements ServerInterceptor {
  /** The objects of a call and its watch, beyond its keys. */
  private static final long CALL_BYTES = 4096;

  private static final Status TOO_MANY =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "too many watches; cancel some, or increase PD's heap");

  public WatchQuota(long limitBytes) {
    super(limitBytes);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    boolean isWatch =
        method.getType() == MethodDescriptor.MethodType.SERVER_STREAMING
            && method.getFullMethodName().contains("/Watch");
    ServerCall.Listener<Q> listener = next.startCall(call, headers);
    return isWatch ? new ChargedCall<>(call, listener) : listener;
  }

  /** Owned by: the call's listener callbacks, which gRPC runs one at a time. */
  private final class ChargedCall<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private final Object connection;
    private long heldBytes;
    private boolean refused;

    ChargedCall(ServerCall<Q, ?> call, ServerCall.Listener<Q> next) {
      super(next);
      this.call = call;
      this.connection = connectionOf(call);
    }

    @Override
    public void onMessage(Q request) {
      if (refused) {
        return;
      }
      long bytes = CALL_BYTES + ((MessageLite) request).getSerializedSize();
      if (tryAcquire(connection, bytes)) {
        heldBytes += bytes;
        super.onMessage(request);
      } else {
        refused = true;
        call.close(TOO_MANY, new Metadata());
      }
    }

    @Override
    public void onHalfClose() {
      if (!refused) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      release(connection, heldBytes);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      release(connection, heldBytes);
      super.onComplete();
    }
  }
}
