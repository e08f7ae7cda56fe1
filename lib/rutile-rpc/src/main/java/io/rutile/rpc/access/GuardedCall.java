package io.rutile.rpc.access;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.function.Consumer;

/**
 * A call that is authorized when it starts, for each request, and when the policy changes.
 *
 * <p>A denial closes the call from any thread, without involving its handler. The handler sees a
 * cancellation by the client, which it must handle anyway. The lock serializes the handler's writes
 * and the denial, since a {@link ServerCall} is not thread-safe.
 */
final class GuardedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private final Caller caller;
  private final String method;
  private final Right right;
  private final Consumer<GuardedCall<Q, R>> onEnd;
  private volatile boolean denied;

  // Guarded by this.
  private boolean closed;
  private KeySet readable;

  GuardedCall(ServerCall<Q, R> call, Caller caller, Consumer<GuardedCall<Q, R>> onEnd) {
    super(call);
    this.caller = caller;
    this.method = call.getMethodDescriptor().getFullMethodName();
    this.right = RpcRights.of(method);
    this.onEnd = onEnd;
    this.readable = caller.privileges().readable();
  }

  Listener<Q> start(Metadata headers, ServerCallHandler<Q, R> next) {
    try {
      caller.require(right, method);
    } catch (AccessDeniedException e) {
      deny(e);
      return new RequestListener(new Listener<>() {});
    }
    return new RequestListener(next.startCall(this, headers));
  }

  /** Whether every message would be allowed unchanged. */
  boolean allowsAllMessages() {
    return !denied && right != Right.KEYS && caller.privileges().has(right);
  }

  /**
   * Reauthorizes the call after a policy change. A subscription's keys were checked only when it
   * was created, so the call ends if the caller loses access to any keys.
   */
  synchronized void recheck() {
    try {
      caller.require(right, method);
    } catch (AccessDeniedException e) {
      deny(e);
      return;
    }
    KeySet previouslyReadable = readable;
    readable = caller.privileges().readable();
    if (right == Right.KEYS && !readable.containsAll(previouslyReadable)) {
      deny(AccessDeniedException.retry("the caller's access rule changed; subscribe again"));
    }
  }

  private synchronized void deny(AccessDeniedException cause) {
    if (!closed) {
      closed = true;
      denied = true;
      super.close(cause.status(), new Metadata());
    }
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!denied) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R message) {
    if (!denied) {
      super.sendMessage(message);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!denied) {
      closed = true;
      super.close(status, trailers);
    }
  }

  @Override
  public boolean isCancelled() {
    return denied || super.isCancelled();
  }

  private final class RequestListener extends SimpleForwardingServerCallListener<Q> {
    RequestListener(Listener<Q> handler) {
      super(handler);
    }

    @Override
    @SuppressWarnings("unchecked") // Confining preserves the request's type.
    public void onMessage(Q request) {
      if (denied) {
        return;
      }
      Q allowed;
      try {
        caller.require(right, method);
        allowed = right == Right.KEYS ? (Q) caller.confine((Message) request) : request;
      } catch (AccessDeniedException e) {
        deny(e);
        return;
      }
      super.onMessage(allowed);
    }

    @Override
    public void onHalfClose() {
      if (!denied) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      onEnd.accept(GuardedCall.this);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      onEnd.accept(GuardedCall.this);
      if (denied) {
        super.onCancel();
      } else {
        super.onComplete();
      }
    }
  }
}
