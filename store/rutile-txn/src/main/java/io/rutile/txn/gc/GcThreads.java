package io.rutile.txn.gc;

import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs GC's scans, deletions and compactions side by side, off the worker that owns its state.
 *
 * @param pool has {@code gc.num-threads} threads, and one more for the compaction in flight
 * @param paced runs a step on {@code pool}, at the pace of background work
 * @param worker the GC worker
 */
public record GcThreads(TaskPool pool, Executor paced, TaskPool worker) {
  /** Runs everything on the worker. */
  public static GcThreads on(TaskPool worker) {
    return new GcThreads(worker, step -> worker.resume(Priority.LOW, step), worker);
  }

  void resize(int threads) {
    if (!pool.equals(worker)) {
      pool.resize(threads + 1, 1);
    }
  }

  /** Runs a step, and then one of the callbacks on the worker. */
  <R> void run(Supplier<R> step, Consumer<R> then, Consumer<RuntimeException> failed) {
    paced.execute(() -> {
      Runnable outcome;
      try {
        R result = step.get();
        outcome = () -> then.accept(result);
      } catch (RuntimeException e) {
        outcome = () -> failed.accept(e);
      }
      worker.resume(Priority.LOW, outcome);
    });
  }
}
