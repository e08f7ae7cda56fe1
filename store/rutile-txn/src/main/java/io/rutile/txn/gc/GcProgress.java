package io.rutile.txn.gc;

import java.util.OptionalLong;

/** Reports an upper bound on how far GC has progressed in a store's data. Thread-safe. */
@FunctionalInterface
public interface GcProgress {
  /** The highest safe point that GC may have used; empty while unknown. Never decreases. */
  OptionalLong gcSafePoint();

  /**
   * A snapshot from another store is about to be applied. That store may have run GC at a safe
   * point that this one has not seen yet.
   */
  default void beforeApplySnapshot() {}
}
