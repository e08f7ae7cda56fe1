package io.rutile.rpc.server;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;

/** Refuses calls while the memory for messages is used up. Stateless but for the quota. */
final class MemoryQuotaInterceptor implements ServerInterceptor {
  private final MemoryQuota quota;

  MemoryQuotaInterceptor(MemoryQuota quota) {
    this.quota = quota;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (quota.isUsedUp()) {
      call.close(Status.RESOURCE_EXHAUSTED.withDescription(quota.refusal()), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    // Netty sizes the array by the connection's earlier headers, even those of closed streams.
    // Forwarded and deferred calls keep their headers, so every service gets an exact copy.
    Metadata compact = new Metadata();
    compact.merge(headers);
    return new RefusingListener<>(call, start(call, compact, next));
  }

  private static <Q, R> ServerCall.Listener<Q> start(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    StalledStreams.Call stream = MemoryQuotaTracer.currentStream();
    if (stream == null) {
      return next.startCall(call, headers);
    }
    if (call.getMethodDescriptor().getType().serverSendsOneMessage()) {
      SingleResponseCall<Q, R> single = new SingleResponseCall<>(call);
      return single.closingOnCancel(next.startCall(new BufferedCall<>(single, stream), headers));
    }
    BufferedCall<Q, R> buffered = new BufferedCall<>(call, stream);
    return buffered.releasing(next.startCall(buffered, headers));
  }

  /** Hides a refused message from the service, and all that follows it. */
  private static final class RefusingListener<Q, R> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, R> call;
    private boolean refused;

    RefusingListener(ServerCall<Q, R> call, ServerCall.Listener<Q> handler) {
      super(handler);
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      Status refusal = MemoryQuotaTracer.currentRefusal();
      if (refusal == null) {
        try {
          super.onMessage(message);
        } finally {
          MemoryQuotaTracer.releaseStreamed();
        }
      } else if (!refused) {
        refused = true;
        StalledStreams.Call stream = MemoryQuotaTracer.currentStream();
        if (stream == null || call.getMethodDescriptor().getType().clientSendsOneMessage()) {
          call.close(refusal, new Metadata());
        } else {
          stream.end(refusal);
        }
      }
    }

    @Override
    public void onHalfClose() {
      if (!refused) {
        super.onHalfClose();
      }
    }
  }
}
