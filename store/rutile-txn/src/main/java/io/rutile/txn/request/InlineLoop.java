package io.rutile.txn.request;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * An event loop that runs short requests inline, within a time budget for each loop iteration. One
 * socket read from a busy connection can bring hundreds of requests. The budget bounds how long
 * they delay the loop's other connections, such as those for Raft messages and liveness heartbeats.
 * Requests beyond the budget go to the pools.
 *
 * <p>Owned by: the event loop, except for {@link #tryExecute}.
 */
public final class InlineLoop {
  private static final long BUDGET_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** A budget reset takes an event loop task, so it is scheduled only after this much is spent. */
  private static final long RESET_THRESHOLD_NANOS = BUDGET_NANOS / 8;

  /**
   * The maximum charge for one request. If a short request took longer, its thread was probably
   * preempted, and the pools would not have had CPU time either.
   */
  private static final long MAX_CHARGE_NANOS = BUDGET_NANOS / 4;

  private final Executor tasks;
  private final Executor afterIteration;
  private long spentNanos;

  /**
   * Wraps an event loop.
   *
   * @param tasks runs a task on the loop
   * @param afterIteration runs a task on the loop just before it polls its sockets again
   */
  public InlineLoop(Executor tasks, Executor afterIteration) {
    this.tasks = tasks;
    this.afterIteration = afterIteration;
  }

  boolean hasBudget() {
    return spentNanos < BUDGET_NANOS;
  }

  void charge(long nanos) {
    boolean isResetScheduled = spentNanos >= RESET_THRESHOLD_NANOS;
    spentNanos += Math.min(nanos, MAX_CHARGE_NANOS);
    if (!isResetScheduled && spentNanos >= RESET_THRESHOLD_NANOS) {
      offer(afterIteration, () -> spentNanos = 0);
    }
  }

  /** Runs a task on the loop. Returns false if the loop has shut down. */
  boolean tryExecute(Runnable task) {
    return offer(tasks, task);
  }

  private static boolean offer(Executor executor, Runnable task) {
    try {
      executor.execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }
}
