package io.rutile.pd.tso;

/**
 * The durable upper bound of the TSO's physical time. A save blocks until a majority has persisted
 * it, and throws if it fails or its outcome is unknown.
 */
public interface TimestampWindow {
  /** The saved bound in Unix milliseconds, or 0 if there is none. */
  long load();

  /** Saves a bound; it must be above the saved one. */
  void save(long boundMillis);
}
