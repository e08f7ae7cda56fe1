package io.rutile.backup.coordinator;

import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.client.internal.route.RegionWalk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A coordinator's external dependencies, which a simulation can replace. The caller owns all of
 * them.
 *
 * @param clock used for every wait
 * @param executor must start each task without waiting for earlier ones, since tasks block
 * @param randoms generates the IDs of downloaded files
 */
public record CoordinatorContext(
    StorageOpener storages,
    Clock clock,
    Executor executor,
    Randoms randoms,
    ProgressListener listener) {

  public static CoordinatorContext system(Executor executor, ProgressListener listener) {
    return new CoordinatorContext(
        StorageOpener.REAL, Clock.system(), executor, Randoms.system(), listener);
  }

  void sleep(Duration duration) {
    if (!clock.awaitMonotonic(clock.monotonicNanos() + duration.toNanos())) {
      throw new BackupException(BackupException.Kind.FAILED, "interrupted");
    }
  }

  RegionWalk regionWalk(ClusterClient cluster) {
    return new RegionWalk(cluster::scanRegions, clock, Duration.ofMinutes(1));
  }

  /** Like {@link #forEach(List, int, Consumer)}, and reports each item to the listener. */
  <T> void forEach(String phase, List<T> items, int concurrency, Consumer<T> action) {
    try (ProgressListener.Phase progress = listener.begin(phase, items.size())) {
      forEach(items, concurrency, action.andThen(item -> progress.step()));
    }
  }

  /**
   * Runs the action for each item, on the calling thread and up to {@code concurrency - 1} other
   * threads. After a failure, no further items are started, and the exception is thrown once the
   * running ones have finished.
   */
  <T> void forEach(List<T> items, int concurrency, Consumer<T> action) {
    Queue<T> pending = new ConcurrentLinkedQueue<>(items);
    AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    Runnable worker =
        () -> {
          try {
            for (T item = pending.poll(); item != null; item = pending.poll()) {
              action.accept(item);
            }
          } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
            pending.clear();
          }
        };
    List<CompletableFuture<Void>> others = new ArrayList<>();
    for (int i = 1; i < Math.min(concurrency, items.size()); i++) {
      others.add(CompletableFuture.runAsync(worker, executor));
    }
    worker.run();
    others.forEach(clock::join);
    RuntimeException first = failure.get();
    if (first != null) {
      throw first;
    }
  }
}
