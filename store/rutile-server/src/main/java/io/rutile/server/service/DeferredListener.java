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
  private final Deque<Consumer<ServerCall.Listener<Q>>> held = new ArrayDeque<>();
  private ServerCall.@Nullable Listener<Q> handler;

  /** Replays the buffered events to {@code listener}, which receives all later ones directly. */
  void handTo(ServerCall.Listener<Q> listener) {
    for (var event = nextHeld(listener); event != null; event = nextHeld(listener)) {
      event.accept(listener);
    }
  }

  private synchronized @Nullable Consumer<ServerCall.Listener<Q>> nextHeld(
      ServerCall.Listener<Q> listener) {
    if (held.isEmpty()) {
      handler = listener;
    }
    return held.poll();
  }

  private void deliver(Consumer<ServerCall.Listener<Q>> event) {
    ServerCall.Listener<Q> target;
    synchronized (this) {
      target = handler;
      if (target == null) {
        held.add(event);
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
