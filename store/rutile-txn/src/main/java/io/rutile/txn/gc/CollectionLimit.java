package io.rutile.txn.gc;

import java.util.OptionalLong;

/** How much garbage may be missing from a store's data. Safe for use by any thread. */
@FunctionalInterface
public interface CollectionLimit {
  /**
   * A safe point beyond which nothing was removed; empty while that is not known. What is known
   * only grows.
   */
  OptionalLong collectedUpTo();

  /**
   * The data of another store is about to come in. That one may have collected more, up to a safe
   * point which this store has yet to hear of.
   */
  default void onForeignData() {}
}
