package io.rutile.txn.gc;

/** Work that follows the collection of transactional garbage in each GC round. */
@FunctionalInterface
public interface GcJob {
  GcJob NONE = (safePoints, done) -> done.run();

  /** Called on the GC thread. The next round waits until {@code done} has run, on that thread. */
  void round(SafePoints safePoints, Runnable done);
}
