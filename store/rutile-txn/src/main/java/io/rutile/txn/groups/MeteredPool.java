package io.rutile.txn.groups;

import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;

/** A pool that belongs to others, whose tasks are paid for by the background's quota. */
record MeteredPool(TaskPool pool, BackgroundQuota quota) implements TaskPool {
  @Override
  public boolean offer(Priority priority, Runnable task) {
    return pool.offer(priority, quota.metered(task));
  }

  @Override
  public void resume(Priority priority, Runnable task) {
    pool.resume(priority, quota.metered(task));
  }

  @Override
  public long estimatedWaitNanos() {
    return pool.estimatedWaitNanos();
  }

  @Override
  public int threads() {
    return pool.threads();
  }

  @Override
  public int queued() {
    return pool.queued();
  }

  @Override
  public boolean closed() {
    return pool.closed();
  }

  /** Nothing: whoever made the pool closes it. */
  @Override
  public void close() {}
}
