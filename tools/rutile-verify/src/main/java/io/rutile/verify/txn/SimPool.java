package io.rutile.verify.txn;

import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;

/** A task pool that runs tasks after a random delay, in any order, and is occasionally full. */
record SimPool(TxnSim sim) implements TaskPool {
  @Override
  public boolean offer(Priority priority, Runnable task) {
    if (sim.random.nextInt(500) == 0 && !sim.areFaultsStopped()) {
      return false;
    }
    resume(priority, task);
    return true;
  }

  @Override
  public void resume(Priority priority, Runnable task) {
    sim.after(
        sim.delay() / 4,
        () -> {
          sim.regions().forEach(SimRegion::traceLockTable);
          task.run();
          sim.regions().forEach(SimRegion::traceLockTable);
        });
  }

  @Override
  public long estimatedWaitNanos() {
    return 0;
  }

  @Override
  public int queued() {
    return 0;
  }

  @Override
  public void close() {
    // Accepted tasks are in the simulation's event queue.
  }
}
