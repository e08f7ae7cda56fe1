package io.rutile.txn.gc;

import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The threads that GC runs on. A single worker owns GC's state, and offloads scans, deletions and
 * compactions to a pool, where they run concurrently.
 *
 * @param pool a pool of {@code gc.num-threads} threads, plus one for the compaction in flight
 * @param paced runs a step on {@code pool}, throttled by the CPU quota for background work
 * @param worker the GC worker
 */
public record GcThreads(TaskPool pool, Executor paced, TaskPool worker) {
  void resize(int threads) {
    pool.resize(threads + 1, 1);
  }

  /** Queues a short task on the worker, without throttling. */
  void onWorker(Runnable task) {
    worker.resume(Priority.LOW, task);
  }

  /**
   * Runs a step, unless GC has stopped by then, and continues on the worker.
   *
   * @param onError receives the step's failure
   * @param onAbort runs instead of {@code onSuccess} if the step was skipped or failed
   */
  <R> void run(
      BooleanSupplier stopped,
      Supplier<R> step,
      Consumer<R> onSuccess,
      Consumer<RuntimeException> onError,
      Runnable onAbort) {
    paced.execute(() -> {
      Runnable next = onAbort;
      try {
        if (!stopped.getAsBoolean()) {
          R result = step.get();
          next = () -> onSuccess.accept(result);
        }
      } catch (RuntimeException e) {
        onError.accept(e);
      }
      onWorker(next);
    });
  }
}
