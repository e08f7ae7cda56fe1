package io.rutile.verify.engine;

import io.rutile.txn.pool.Priority;
import io.rutile.verify.cluster.RestartingPool;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A pool that any thread may offer tasks to, and whose tasks run when the test drains it. */
final class DeferredPool extends RestartingPool {
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  void drain() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  @Override
  public boolean offer(Priority priority, Runnable task) {
    return tasks.add(task);
  }

  @Override
  public void resume(Priority priority, Runnable task) {
    tasks.add(task);
  }

  @Override
  public long estimatedWaitNanos() {
    return 0;
  }

  @Override
  public int queued() {
    return tasks.size();
  }

  @Override
  public void close() {}
}
