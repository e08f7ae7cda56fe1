package io.rutile.txn.request;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * An event loop that runs short requests itself, within a budget for each pass over its sockets.
 * One read from a busy connection brings hundreds of requests. The budget bounds how long they
 * delay the loop's other connections, such as those for Raft and liveness, and sends the rest to
 * the pools.
 *
 * <p>Owned by: the event loop, except for {@link #tryExecute}.
 */
public final class InlineLoop {
  private static final long BUDGET_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** Renewing the budget costs a task, so it is skipped until this much has been spent. */
  private static final long RENEWAL_NANOS = BUDGET_NANOS / 8;

  /**
   * The most that one request is charged. A short request that took longer was probably preempted,
   * and the pools would not have had CPU either.
   */
  private static final long CHARGE_MAX_NANOS = BUDGET_NANOS / 4;

  private final Executor tasks;
  private final Executor afterPass;
  private long spentNanos;

  /**
   * @param afterPass runs a task on the loop just before it polls its sockets again
   */
  public InlineLoop(Executor tasks, Executor afterPass) {
    this.tasks = tasks;
    this.afterPass = afterPass;
  }

  boolean hasBudget() {
    return spentNanos < BUDGET_NANOS;
  }

  void charge(long nanos) {
    boolean renewing = spentNanos >= RENEWAL_NANOS;
    spentNanos += Math.min(nanos, CHARGE_MAX_NANOS);
    if (!renewing && spentNanos >= RENEWAL_NANOS) {
      offer(afterPass, () -> spentNanos = 0);
    }
  }

  /** False if the loop has shut down. */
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
