package io.rutile.txn.gc;

/**
 * An additional job for each round (pass over the store) of the GC worker. It runs after
 * transactional garbage has been collected.
 */
@FunctionalInterface
public interface GcJob {
  GcJob NONE = (safePoints, done) -> done.run();

  /**
   * Runs the job once, on the GC thread. The job must call {@code done} on that thread, and the
   * next round waits until then.
   */
  void runRound(SafePoints safePoints, Runnable done);
}
