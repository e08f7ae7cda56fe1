package io.rutile.pd.cluster;

import java.util.concurrent.locks.LockSupport;

/** Exponential backoff for operations that may succeed after the next heartbeats. Stateless. */
final class Attempts {
  /** Caps the number of retries that a caller can request. */
  private static final int MAX_RETRIES = 30;

  private static final long FIRST_PAUSE_NANOS = 100_000_000L;
  private static final int MAX_DOUBLINGS = 6;

  private Attempts() {}

  /** The total number of attempts for the requested number of retries. */
  static int forRetries(long retries) {
    return 1 + Math.clamp(retries, 0, MAX_RETRIES);
  }

  /** Sleeps after the given attempt, counting from 0. */
  static void pauseAfter(int attempt) {
    LockSupport.parkNanos(FIRST_PAUSE_NANOS << Math.min(attempt, MAX_DOUBLINGS));
  }
}
