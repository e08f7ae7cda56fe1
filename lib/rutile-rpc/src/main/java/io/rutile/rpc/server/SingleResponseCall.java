package io.rutile.rpc.server;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/**
 * Closes a cancelled call on behalf of its service. gRPC keeps the last buffer of a single response
 * until the call is closed, and leaks it otherwise. Guarded by {@code this}.
 */
final class SingleResponseCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private boolean unflushed;
  private boolean cancelled;

  SingleResponseCall(ServerCall<Q, R> call) {
    super(call);
  }

  Listener<Q> closingOnCancel(Listener<Q> listener) {
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onCancel() {
        try {
          discardResponse();
        } finally {
          super.onCancel();
        }
      }
    };
  }

  private synchronized void discardResponse() {
    if (unflushed) {
      close(Status.CANCELLED, new Metadata());
    }
    cancelled = true;
  }

  @Override
  public synchronized void sendMessage(R message) {
    if (!cancelled) {
      super.sendMessage(message);
      unflushed = true;
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!cancelled) {
      unflushed = false;
      super.close(status, trailers);
    }
  }
}
