package io.rutile.server.service;

import io.grpc.ServerCall;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers a call's events, in order, until an interceptor has chosen its handler asynchronously. No
 * message arrives before the handler requests one, so only a few events can queue up. Thread-safe.
 */
final class DeferredListener<Q> extends ServerCall.Listener<Q> {
  // Guarded by this.
  private final Deque<Consumer<ServerCall.Listener<Q>>> buffered = new ArrayDeque<>();
  private ServerCall.@Nullable Listener<Q> delegate;

  /** Replays the buffered events to {@code listener}, which receives all later ones directly. */
  void setDelegate(ServerCall.Listener<Q> listener) {
    for (var event = pollOrSetDelegate(listener);
        event != null;
        event = pollOrSetDelegate(listener)) {
      event.accept(listener);
    }
  }

  private synchronized @Nullable Consumer<ServerCall.Listener<Q>> pollOrSetDelegate(
      ServerCall.Listener<Q> listener) {
    if (buffered.isEmpty()) {
      delegate = listener;
    }
    return buffered.poll();
  }

  private void deliver(Consumer<ServerCall.Listener<Q>> event) {
    ServerCall.Listener<Q> target;
    synchronized (this) {
      target = delegate;
      if (target == null) {
        buffered.add(event);
        return;
      }
    }
    event.accept(target);
  }

  @Override
  public void onMessage(Q message) {
    deliver(listener -> listener.onMessage(message));
  }

  @Override
  public void onHalfClose() {
    deliver(ServerCall.Listener::onHalfClose);
  }

  @Override
  public void onCancel() {
    deliver(ServerCall.Listener::onCancel);
  }

  @Override
  public void onComplete() {
    deliver(ServerCall.Listener::onComplete);
  }

  @Override
  public void onReady() {
    deliver(ServerCall.Listener::onReady);
  }
}
