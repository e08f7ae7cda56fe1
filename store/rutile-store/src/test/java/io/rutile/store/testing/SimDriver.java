package io.rutile.store.testing;

import io.rutile.store.pd.PdGateway;

/** The PD of a simulated cluster, driven by {@link SimCluster}. */
public interface SimDriver {
  /** Creates a gateway for one run of one store. */
  PdGateway gateway();

  /** Runs due work, and returns whether there was any. */
  default boolean runOnce() {
    return false;
  }

  /** Returns when work is next due, in true time. */
  default long nextRunNanos() {
    return Long.MAX_VALUE;
  }
}
