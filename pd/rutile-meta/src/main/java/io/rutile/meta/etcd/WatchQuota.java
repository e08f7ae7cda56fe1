package io.rutile.meta.etcd;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Limits the heap usage of all watches. A connection may use at most as much of the quota as it
 * leaves free, so the first connection gets at most half, and each further connection at most half
 * of the rest. Thread-safe.
 *
 * <p>An etcd watch stream charges each of its watches to the quota itself. In PD's own protocols
 * each call is one watch, and this interceptor charges it.
 */
public final class WatchQuota implements ServerInterceptor {
  /** The heap overhead of a call and its watch, excluding the keys. */
  private static final long CALL_OVERHEAD_BYTES = 4096;

  private static final Status TOO_MANY =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "too many watches; cancel some, or increase PD's heap");

  private final Map<Object, Long> heldByConnection = new HashMap<>();
  private long freeBytes;

  public WatchQuota(long limitBytes) {
    this.freeBytes = limitBytes;
  }

  synchronized boolean tryAcquire(Object connection, long bytes) {
    long held = heldByConnection.getOrDefault(connection, 0L) + bytes;
    if (held > freeBytes - bytes) {
      return false;
    }
    heldByConnection.put(connection, held);
    freeBytes -= bytes;
    return true;
  }

  synchronized void release(Object connection, long bytes) {
    heldByConnection.computeIfPresent(connection, (_, held) -> held == bytes ? null : held - bytes);
    freeBytes += bytes;
  }

  /** Identifies a call's connection by the client's address and port. */
  static Object connectionOf(ServerCall<?, ?> call) {
    return Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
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

  /**
   * Charges a call's request to the quota until the call ends. Accessed only by the call's listener
   * callbacks, which gRPC runs one at a time.
   */
  private final class ChargedCall<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private final Object connection;
    private long heldBytes;
    private boolean rejected;

    ChargedCall(ServerCall<Q, ?> call, ServerCall.Listener<Q> next) {
      super(next);
      this.call = call;
      this.connection = connectionOf(call);
    }

    @Override
    public void onMessage(Q request) {
      if (rejected) {
        return;
      }
      long bytes = CALL_OVERHEAD_BYTES + ((MessageLite) request).getSerializedSize();
      if (tryAcquire(connection, bytes)) {
        heldBytes += bytes;
        super.onMessage(request);
      } else {
        rejected = true;
        call.close(TOO_MANY, new Metadata());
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
