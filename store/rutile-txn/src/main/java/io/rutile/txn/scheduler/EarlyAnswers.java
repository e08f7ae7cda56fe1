package io.rutile.txn.scheduler;

import io.rutile.base.error.Async;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks pipelined writes, which are answered at proposal, until they are applied or lost. Commands
 * wait for them on their latches. Readers that list locks without latches must wait here, or they
 * could miss a lock that its client already holds. Thread-safe.
 */
final class EarlyAnswers {
  private final Map<Long, Set<CompletableFuture<Void>>> byRegion = new ConcurrentHashMap<>();

  /** Registers a write before its request is answered. */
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

  /** Completes when the region's writes answered so far are applied or lost. */
  CompletionStage<Void> settled(long regionId) {
    Set<CompletableFuture<Void>> open = byRegion.get(regionId);
    return open == null
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.allOf(open.toArray(new CompletableFuture<?>[0]));
  }
}
