package io.rutile.server.service;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreState;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Maps addresses to the stores of this cluster, according to PD, for request forwarding.
 *
 * <p>A known address is resolved from the cache, even when PD is unreachable, since the purpose of
 * forwarding is to survive network partitions. A stale cache is refreshed in the background. An
 * unknown address waits for a lookup that starts after the call, so a store that just joined is
 * found. All waiting callers share that lookup, and lookups run one at a time with a pause between
 * them.
 *
 * <p>Thread-safe; never blocks.
 */
public final class KnownStores {
  static final long LOOKUP_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Clock clock;
  private final Timers timers;
  private final LongSupplier clusterId;
  private final Supplier<CompletionStage<List<Store>>> source;

  // Guarded by this.
  private Map<String, ServerTarget> addresses = Map.of();
  private long refreshedNanos;
  private boolean lookupActive;
  private @Nullable CompletableFuture<Map<String, ServerTarget>> nextLookup;

  public KnownStores(
      Clock clock,
      Timers timers,
      LongSupplier clusterId,
      Supplier<CompletionStage<List<Store>>> source) {
    this.clock = clock;
    this.timers = timers;
    this.clusterId = clusterId;
    this.source = source;
  }

  /** Finds the store at an address. Fails if the address is not cached and PD is unavailable. */
  CompletableFuture<Optional<ServerTarget>> find(String address) {
    CompletableFuture<Optional<ServerTarget>> result;
    synchronized (this) {
      Optional<ServerTarget> cached = Optional.ofNullable(addresses.get(address));
      if (cached.isPresent() && clock.monotonicNanos() - refreshedNanos < MAX_AGE_NANOS) {
        return CompletableFuture.completedFuture(cached);
      }
      if (nextLookup == null) {
        nextLookup = new CompletableFuture<>();
      }
      result =
          cached.isPresent()
              ? CompletableFuture.completedFuture(cached)
              : nextLookup.thenApply(targets -> Optional.ofNullable(targets.get(address)));
      if (lookupActive) {
        return result;
      }
      lookupActive = true;
    }
    lookUp();
    return result;
  }

  private void lookUp() {
    CompletableFuture<Map<String, ServerTarget>> waiting = takeNextLookup();
    if (waiting == null) {
      return;
    }
    Async.whenComplete(
        CompletableFuture.completedStage(source)
            .thenCompose(Supplier::get)
            .thenApply(this::updateCache),
        (targets, failure) -> {
          timers.after(LOOKUP_PAUSE_NANOS, this::lookUp);
          if (failure == null) {
            waiting.complete(targets);
          } else {
            waiting.completeExceptionally(failure);
          }
        });
  }

  private synchronized @Nullable CompletableFuture<Map<String, ServerTarget>> takeNextLookup() {
    CompletableFuture<Map<String, ServerTarget>> waiting = nextLookup;
    nextLookup = null;
    lookupActive = waiting != null;
    return waiting;
  }

  private synchronized Map<String, ServerTarget> updateCache(List<Store> stores) {
    addresses =
        stores.stream()
            .filter(store -> store.getState() != StoreState.Tombstone)
            .map(store ->
                new ServerTarget(
                    clusterId.getAsLong(),
                    store.getId(),
                    ChannelPool.withoutScheme(store.getAddress())))
            // A replacement store has the same address as the one being removed, so keep the higher
            // ID.
            .collect(
                Collectors.toUnmodifiableMap(
                    ServerTarget::address,
                    target -> target,
                    (a, b) -> a.storeId() > b.storeId() ? a : b));
    refreshedNanos = clock.monotonicNanos();
    return addresses;
  }
}
