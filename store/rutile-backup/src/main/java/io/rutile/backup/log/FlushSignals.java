package io.rutile.backup.log;

import io.rutile.proto.logbackuppb.FlushEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Requests for a flush and subscribers to flushes; both outlive tasks. Thread-safe. */
final class FlushSignals {
  private final List<Consumer<List<FlushEvent>>> subscribers = new CopyOnWriteArrayList<>();
  private @Nullable CompletableFuture<String> request;

  /** Completes with the error of a flush that starts after this call, or with an empty string. */
  synchronized CompletableFuture<String> request() {
    if (request == null) {
      request = new CompletableFuture<>();
    }
    return request;
  }

  /** The caller must complete the returned future. */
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
