package io.rutile.store.testing;

import io.rutile.store.pd.PdGateway;

/** The placement driver of a simulated cluster, which {@link SimCluster} gives its turns. */
public interface SimDriver {
  /** The way of one store to it, for one life of that store. */
  PdGateway gateway();

  /** Does what is due; returns whether anything was. */
  default boolean turn() {
    return false;
  }

  /** When something is due next, in true time. */
  default long nextTurnNanos() {
    return Long.MAX_VALUE;
  }
}
