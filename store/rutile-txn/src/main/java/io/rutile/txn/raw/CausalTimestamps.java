package io.rutile.txn.raw;

import java.util.concurrent.CompletionStage;

/**
 * A source of strictly increasing timestamps, which order raw writes in API V2. Thread-safe; never
 * blocks.
 */
public interface CausalTimestamps {
  /** Returns the next timestamp. The stage is usually already complete. */
  CompletionStage<Long> next();

  /** Drops cached timestamps, so that later ones are above any that the TSO has issued so far. */
  void flush();
}
