package io.rutile.client.internal.watch;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.Async;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.watch.Spans.Span;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The state of one watch: maintains the CDC subscriptions that cover its key range, and advances
 * the resolved ts of its {@link ChangeBuffer}. The range is divided into {@linkplain Spans spans},
 * each with at most one subscription.
 *
 * <p>A subscription ends at any split, merge or leader change. Its span is then resubscribed from
 * the span's resolved ts, so nothing is lost; a change that arrives twice is still in the buffer,
 * which ignores the duplicate. Owned by the watch thread.
 */
public final class RangeWatch implements Subscription.Owner {
  /** Regions that are subscribed to together, and so share a request ID and resolved ts events. */
  private record RequestGroup(long id, Set<Long> regions) {}

  private final WatchGroup group;
  private final byte[] start;
  private final byte[] end;
  private final MemoryTracker memory;
  private final ChangeBuffer buffer;
  private final Spans spans = new Spans();
  private final Map<Span, Subscription> subscriptions = new LinkedHashMap<>();
  private long newestCommitTs;
  private boolean stopped;

  public RangeWatch(WatchGroup group, byte[] start, byte[] end, long fromTs) {
    this.group = group;
    this.start = start;
    this.end = end;
    this.memory = new MemoryTracker(group.usedBytes());
    this.buffer =
        new ChangeBuffer(fromTs, memory, () -> group.thread().execute(this::applyBackpressure));
  }

  /** Any thread may call this. */
  public ChangeBuffer buffer() {
    return buffer;
  }

  void start() {
    subscribe(spans.add(start, end, buffer.checkpoint()), newRequest());
  }

  private RequestGroup newRequest() {
    return new RequestGroup(group.nextRequestId(), new HashSet<>());
  }

  private void subscribe(Span span, RequestGroup request) {
    callAsync(
        () -> group.feeds().locate(span.start),
        () -> spans.contains(span),
        leader -> subscribe(span, leader, request));
  }

  /** Subscribes to the part of the span that is in this region, and continues with the rest. */
  private void subscribe(Span original, Feeds.Leader leader, RequestGroup request) {
    Span span = original;
    byte[] splitKey = Bytes.smallerEnd(original.end, leader.end());
    if (!Arrays.equals(splitKey, original.end)) {
      spans.remove(original);
      span = spans.add(original.start, splitKey, original.resolvedTs());
      subscribe(spans.add(splitKey, original.end, original.resolvedTs()), request);
    }
    span = joinNeighbors(span, leader);
    long requestId = request.regions().add(leader.regionId()) ? request.id() : newRequest().id();
    RowMatcher matcher = new RowMatcher(span.resolvedTs(), buffer, memory);
    subscriptions.put(span, new Subscription(span, leader, requestId, matcher, this));
  }

  /**
   * Merges a span with its neighbors in the same region. Without this, a long-lived watch would
   * accumulate spans as regions split and merge.
   */
  private Span joinNeighbors(Span span, Feeds.Leader leader) {
    for (Span neighbor : spans.neighbors(span)) {
      Subscription other = subscriptions.get(neighbor);
      if (other != null && other.isWithin(leader)) {
        unsubscribe(neighbor);
        return joinNeighbors(spans.join(span, neighbor), leader);
      }
    }
    return span;
  }

  private void unsubscribe(Span span) {
    Subscription subscription = subscriptions.remove(span);
    if (subscription != null) {
      subscription.close();
    }
  }

  private boolean isCurrent(Subscription subscription) {
    return subscriptions.get(subscription.span()) == subscription;
  }

  @Override
  public void checkSafePoint(Subscription subscription, long checkpointTs, Runnable callback) {
    callAsync(
        () ->
            group
                .feeds()
                .safePoint()
                .thenAccept(safePoint -> requireHistory(checkpointTs, safePoint)),
        () -> isCurrent(subscription),
        unused -> callback.run());
  }

  static void requireHistory(long checkpointTs, long safePoint) {
    if (checkpointTs < safePoint) {
      throw new RequestException(
          RequestException.Kind.SNAPSHOT_TOO_OLD,
          "cannot watch from timestamp "
              + checkpointTs
              + ": it is below the GC safe point "
              + safePoint
              + ", so changes may have been garbage collected");
    }
  }

  @Override
  public void onRows(long commitTs) {
    if (commitTs > newestCommitTs) {
      newestCommitTs = commitTs;
      subscriptions.values().forEach(subscription -> subscription.requestResolvedTs(commitTs));
    }
    group.enforceLimit();
    applyBackpressure();
  }

  @Override
  public void onResolved(Subscription subscription, long timestamp) {
    spans.advance(subscription.span(), timestamp);
    subscription.requestResolvedTs(newestCommitTs);
    buffer.advance(spans.resolvedTs());
    applyBackpressure();
  }

  @Override
  public void onEnded(Subscription subscription, Supplier<CompletableFuture<Void>> retryCheck) {
    Span span = subscription.span();
    unsubscribe(span);
    int failures = span.failures++;
    callAsync(
        () -> retryCheck.get().thenCompose(unused -> group.feeds().pause(failures)),
        () -> spans.contains(span),
        due -> subscribe(span, newRequest()));
  }

  /** Backpressure: unsubscribes while the buffer is full, and resubscribes once it is consumed. */
  private void applyBackpressure() {
    if (!stopped && buffer.isFull()) {
      dropSpans();
      if (buffer.isExhausted()) {
        buffer.rewind();
        start();
      }
    }
  }

  private void dropSpans() {
    for (Span span : List.copyOf(spans.all())) {
      unsubscribe(span);
      spans.remove(span);
    }
  }

  /**
   * Called once a second. A frozen or partitioned store does not end its subscriptions, so a silent
   * subscription is replaced once its region has moved.
   *
   * @return the remaining subscriptions whose resolved ts has stalled
   */
  List<Subscription> tick() {
    List<Subscription> stalled = new ArrayList<>();
    for (Subscription subscription : List.copyOf(subscriptions.values())) {
      if (!subscription.tick()) {
        continue;
      }
      if (subscription.hasLeaderChanged()) {
        onEnded(subscription, () -> CompletableFuture.completedFuture(null));
      } else {
        stalled.add(subscription);
      }
    }
    return stalled;
  }

  /** Returns how much memory repeated calls to {@link #evict} could free. */
  long evictableBytes() {
    return memory.bytes() - buffer.pinnedBytes();
  }

  /** Evicts either the buffered prewrites or some committed changes, whichever use more memory. */
  void evict() {
    if (memory.bytes() - buffer.bytes() >= buffer.bytes() - buffer.pinnedBytes()) {
      subscriptions.values().forEach(Subscription::evict);
    } else {
      buffer.evict();
    }
    applyBackpressure();
  }

  @Override
  public void fail(RuntimeException failure) {
    stop();
    buffer.fail(failure);
  }

  void stop() {
    stopped = true;
    dropSpans();
  }

  /**
   * Makes a call, and continues on the watch thread if its result is still wanted. A watch outlasts
   * any outage, so a timeout repeats the call; other failures end the watch.
   */
  private <T> void callAsync(
      Supplier<CompletableFuture<T>> call, BooleanSupplier isStillNeeded, Consumer<T> callback) {
    Async.whenComplete(
        call.get(),
        (result, failure) ->
            group
                .thread()
                .execute(() -> {
                  if (!isStillNeeded.getAsBoolean()) {
                    return;
                  }
                  if (failure == null) {
                    callback.accept(result);
                  } else if (RequestException.hasKind(failure, RequestException.Kind.TIMEOUT)) {
                    callAsync(call, isStillNeeded, callback);
                  } else {
                    Throwable cause = Futures.unwrap(failure);
                    fail(
                        cause instanceof RuntimeException unchecked
                            ? unchecked
                            : new IllegalStateException(cause));
                  }
                }));
  }
}
