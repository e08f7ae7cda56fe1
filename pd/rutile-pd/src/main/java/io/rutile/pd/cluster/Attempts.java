package io.rutile.pd.cluster;

import java.util.concurrent.locks.LockSupport;

/** The pauses between attempts at something that the stores' reports may allow soon. Stateless. */
final class Attempts {
  /** Attempts after the first one at most, whatever a caller asks for. */
  private static final int MAX_RETRIES = 30;

  private static final long FIRST_PAUSE_NANOS = 100_000_000L;
  private static final int MAX_DOUBLINGS = 6;

  private Attempts() {}

  /** How many attempts a caller gets who wants so many retries. */
  static int of(long retries) {
    return 1 + Math.clamp(retries, 0, MAX_RETRIES);
  }

  /** Waits before the attempt that follows {@code attempt}, which counts from 0. */
  static void pauseAfter(int attempt) {
    LockSupport.parkNanos(FIRST_PAUSE_NANOS << Math.min(attempt, MAX_DOUBLINGS));
  }
}
