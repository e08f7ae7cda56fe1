package io.rutile.rpc.server;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a large unary response before it is serialized, unless it fits into the server's memory
 * quota. This suits services that respond from in-memory state: their responses reference existing
 * data, so they allocate little until they are serialized.
 *
 * <p>Large responses may fill only three quarters of the quota, which leaves room for small calls.
 * Thread-safe.
 */
public final class ResponseLimit implements ServerInterceptor {
  private static final int LARGE_BYTES = 64 << 10;

  private final MemoryQuota quota;

  /**
   * @param quota the server's quota, which the server charges for every unary response in flight
   */
  public ResponseLimit(MemoryQuota quota) {
    this.quota = quota;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    boolean unary = call.getMethodDescriptor().getType() == MethodType.UNARY;
    return next.startCall(unary ? new LimitedCall<>(call) : call, headers);
  }

  /**
   * Sends the response, or returns the error status. Synchronized because sending charges the
   * quota, so the check and the send must be atomic.
   */
  private synchronized @Nullable Status sendIfItFits(int bytes, Runnable send) {
    long limit = quota.limitBytes() / 4 * 3;
    String response = "the request was executed, but its response of " + bytes + " bytes ";
    if (bytes > limit) { // The failure is permanent, so use a status that clients do not retry.
      return Status.INVALID_ARGUMENT.withDescription(
          response
              + "exceeds the limit of "
              + limit
              + " bytes; set a limit or request a smaller range");
    }
    if (quota.usedBytes() + bytes > limit) {
      return Status.RESOURCE_EXHAUSTED.withDescription(
          response + "does not fit while other large responses are in flight; retry later");
    }
    send.run();
    return null;
  }

  private final class LimitedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private @Nullable Status rejection;

    LimitedCall(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public void sendMessage(R message) {
      int bytes = message instanceof MessageLite proto ? proto.getSerializedSize() : 0;
      if (bytes < LARGE_BYTES) {
        super.sendMessage(message);
        return;
      }
      rejection = sendIfItFits(bytes, () -> super.sendMessage(message));
    }

    @Override
    public void close(Status status, Metadata trailers) {
      super.close(rejection == null ? status : rejection, trailers);
    }
  }
}
