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
final class PipelinedWriteTracker {
  private final Map<Long, Set<CompletableFuture<Void>>> byRegion = new ConcurrentHashMap<>();

  /** Registers a write before its request is answered. */
  void add(long regionId, CompletableFuture<Void> writeDone) {
    byRegion.compute(
        regionId,
        (id, pending) -> {
          Set<CompletableFuture<Void>> writes =
              pending == null ? ConcurrentHashMap.newKeySet() : pending;
          writes.add(writeDone);
          return writes;
        });
    Async.whenComplete(writeDone, (done, failure) -> remove(regionId, writeDone));
  }

  private void remove(long regionId, CompletableFuture<Void> writeDone) {
    byRegion.computeIfPresent(
        regionId,
        (id, pending) -> {
          pending.remove(writeDone);
          return pending.isEmpty() ? null : pending;
        });
  }

  /** Completes when the region's writes answered so far are applied or lost. */
  CompletionStage<Void> whenAllDone(long regionId) {
    Set<CompletableFuture<Void>> pending = byRegion.get(regionId);
    return pending == null
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.allOf(pending.toArray(new CompletableFuture<?>[0]));
  }
}
