package io.rutile.backup.log;

import io.rutile.proto.logbackuppb.FlushEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the pending flush request and the subscribers to flush events. Both outlive tasks.
 * Thread-safe.
 */
final class FlushSignals {
  private final List<Consumer<List<FlushEvent>>> subscribers = new CopyOnWriteArrayList<>();
  private @Nullable CompletableFuture<String> request;

  /**
   * Requests a flush that starts after this call. The future completes with the flush's error, or
   * with an empty string on success.
   */
  synchronized CompletableFuture<String> request() {
    if (request == null) {
      request = new CompletableFuture<>();
    }
    return request;
  }

  /** Removes and returns the pending request, if any. The caller must complete it. */
  synchronized @Nullable CompletableFuture<String> takeRequest() {
    CompletableFuture<String> taken = request;
    request = null;
    return taken;
  }

  /** Returns the action that unsubscribes. */
  Runnable subscribe(Consumer<List<FlushEvent>> subscriber) {
    subscribers.add(subscriber);
    return () -> subscribers.remove(subscriber);
  }

  void publish(List<RegionLog> flushed) {
    List<FlushEvent> events = flushed.stream().map(FlushSignals::event).toList();
    subscribers.forEach(subscriber -> subscriber.accept(events));
  }

  static FlushEvent event(RegionLog log) {
    return FlushEvent.newBuilder()
        .setStartKey(log.region().getStartKey())
        .setEndKey(log.region().getEndKey())
        .setCheckpoint(log.checkpoint())
        .build();
  }
}
