package io.rutile.txn.scheduler;

import io.rutile.base.error.Async;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes whose requests were answered once they were proposed, until they are applied or lost.
 * Commands meet them by their latches; whoever looks at locks without latches waits for them here,
 * or it would miss a lock that its client has been told of. Safe for use by any thread.
 */
final class EarlyAnswers {
  private final Map<Long, Set<CompletableFuture<Void>>> byRegion = new ConcurrentHashMap<>();

  /** Notes a write of a region before its request is answered. */
  void add(long regionId, CompletableFuture<Void> settled) {
    byRegion.compute(
        regionId,
        (id, open) -> {
          Set<CompletableFuture<Void>> all = open == null ? ConcurrentHashMap.newKeySet() : open;
          all.add(settled);
          return all;
        });
    Async.whenComplete(settled, (done, failure) -> remove(regionId, settled));
  }

  private void remove(long regionId, CompletableFuture<Void> settled) {
    byRegion.computeIfPresent(
        regionId,
        (id, open) -> {
          open.remove(settled);
          return open.isEmpty() ? null : open;
        });
  }

  /** Completes when the writes of a region that were answered so far are settled. */
  CompletionStage<Void> settled(long regionId) {
    Set<CompletableFuture<Void>> open = byRegion.get(regionId);
    return open == null
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.allOf(open.toArray(new CompletableFuture<?>[0]));
  }
}
