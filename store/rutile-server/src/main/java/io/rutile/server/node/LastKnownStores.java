package io.rutile.server.node;

import io.rutile.client.pd.PdException;
import io.rutile.proto.metapb.Store;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * Looks up stores in PD, and falls back on the last response when PD fails or is slow, so that
 * stores can reconnect to each other without PD. A late response is still cached, so the next
 * lookup finds a store that has moved. Thread-safe.
 */
final class LastKnownStores {
  private final LongFunction<CompletableFuture<Store>> pd;
  private final Duration timeout;
  private final Map<Long, Store> cache = new ConcurrentHashMap<>();

  /** There is at most one request for each store, however often a broken connection is retried. */
  private final Map<Long, CompletableFuture<Store>> inFlight = new ConcurrentHashMap<>();

  /** A lookup of a known store waits for PD for at most {@code timeout}. */
  LastKnownStores(LongFunction<CompletableFuture<Store>> pd, Duration timeout) {
    this.pd = pd;
    this.timeout = timeout;
  }

  void put(Store store) {
    cache.put(store.getId(), store);
  }

  CompletableFuture<Store> lookUp(long storeId) {
    CompletableFuture<Store> latest =
        inFlight
            .compute(
                storeId, (id, request) -> request == null || request.isDone() ? fetch(id) : request)
            .copy();
    Store last = cache.get(storeId);
    return last == null
        ? latest
        : latest
            .completeOnTimeout(last, timeout.toNanos(), TimeUnit.NANOSECONDS)
            .exceptionallyCompose(failure ->
                isTombstoneError(failure)
                    ? CompletableFuture.failedFuture(failure)
                    : CompletableFuture.completedFuture(last));
  }

  private static boolean isTombstoneError(Throwable failure) {
    return failure.getCause() instanceof PdException pdError
        && pdError.kind() == PdException.Kind.STORE_TOMBSTONE;
  }

  private CompletableFuture<Store> fetch(long storeId) {
    return pd.apply(storeId)
        .thenApply(store -> {
          put(store);
          return store;
        });
  }
}
