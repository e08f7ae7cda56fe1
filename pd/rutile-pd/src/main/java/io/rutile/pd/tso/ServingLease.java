package io.rutile.pd.tso;

/** The leader lease, which guarantees that no other member is serving. */
@FunctionalInterface
public interface ServingLease {
  /**
   * Whether this member leads in {@code term} and no other member can lead before the call returns.
   * Called by many threads; must be cheap.
   */
  boolean isValid(long term);
}
