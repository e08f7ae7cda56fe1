package io.rutile.txn.gc;

/** A job that runs in each GC round, after transactional garbage has been collected. */
@FunctionalInterface
public interface GcJob {
  GcJob NONE = (safePoints, done) -> done.run();

  /**
   * Runs the job's part of a round, on the GC thread. The next round waits until {@code done} has
   * run, on that thread.
   */
  void runRound(SafePoints safePoints, Runnable done);
}
