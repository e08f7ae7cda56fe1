package io.rutile.txn.scheduler;

import io.rutile.base.error.Async;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks pipelined writes, whose response is sent as soon as they are proposed, until they are
 * applied or lost. Commands are ordered after these writes by their latches. Readers that list
 * locks without latches must wait here instead, or they could miss a lock that a client has already
 * been granted. Thread-safe.
 */
final class PipelinedWriteTracker {
  private final Map<Long, Set<CompletableFuture<Void>>> byRegion = new ConcurrentHashMap<>();

  /** Registers a write before its response is sent. */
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

  /** Completes when all writes acknowledged so far in the region are applied or lost. */
  CompletionStage<Void> whenAllDone(long regionId) {
    Set<CompletableFuture<Void>> pending = byRegion.get(regionId);
    return pending == null
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.allOf(pending.toArray(new CompletableFuture<?>[0]));
  }
}
