package io.rutile.server.node;

import io.rutile.rpc.channel.ServerTarget;
import io.rutile.store.pd.PdGateway;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Caches other stores' peer addresses from PD. A failed call drops the entry. Thread-safe. */
final class StoreAddresses {
  private final PdGateway pd;
  private final Map<Long, ServerTarget> cache = new ConcurrentHashMap<>();

  StoreAddresses(PdGateway pd) {
    this.pd = pd;
  }

  CompletableFuture<ServerTarget> resolve(long storeId) {
    ServerTarget cached = cache.get(storeId);
    if (cached != null) {
      return CompletableFuture.completedFuture(cached);
    }
    return pd.store(storeId)
        .thenApply(store -> {
          ServerTarget target =
              new ServerTarget(pd.clusterId(), storeId, PdGateway.peerAddress(store));
          cache.put(storeId, target);
          return target;
        })
        .toCompletableFuture();
  }

  /** Drops the cached address after a failed call, since the store may have moved. */
  void invalidate(long storeId) {
    cache.remove(storeId);
  }
}
