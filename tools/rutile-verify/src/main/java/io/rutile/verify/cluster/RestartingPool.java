package io.rutile.verify.cluster;

import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.pool.TaskSpec;

/**
 * A fake pool that aborts and restarts reads, as an overloaded read pool does. Successive reads are
 * aborted at different ones of their first few {@linkplain #checkpoint checkpoints}. Suspension is
 * not simulated, because a suspended read keeps its snapshot.
 *
 * <p>Any thread may submit tasks, but only one may run them.
 */
public abstract class RestartingPool implements TaskPool {
  private static final int MAX_CHECKPOINTS = 7;

  private int reads;

  /** How many more checkpoints the running task may pass before it is aborted. */
  private long remaining = Long.MAX_VALUE;

  @Override
  public final boolean offer(TaskSpec spec, Runnable task) {
    return offer(spec.priority(), restartable(spec, task));
  }

  @Override
  public final void resume(TaskSpec spec, Runnable task) {
    resume(spec.priority(), restartable(spec, task));
  }

  private Runnable restartable(TaskSpec spec, Runnable task) {
    return () -> {
      remaining = spec.isRestart() ? Long.MAX_VALUE : ++reads % MAX_CHECKPOINTS;
      task.run();
    };
  }

  @Override
  public final boolean checkpoint(long nowNanos, long heldBytes) {
    return remaining-- > 0;
  }
}
