package io.rutile.txn.request;

import io.rutile.base.threshold.Threshold;

/**
 * Stops running requests inline, on the event loops, while too many of those attempts miss the
 * cache and have to be abandoned. An abandoned attempt costs more than a completed attempt saves.
 * So once more than a fifth of the attempts are abandoned, each further abandoned attempt sends the
 * next few requests straight to the pool.
 *
 * <p>Thread-safe. Lost updates only change the length of a backoff.
 */
final class InlineBackoff {
  /** An abandoned attempt adds this to the penalty, and a completed attempt subtracts one. */
  private static final int ABANDON_PENALTY = Threshold.of(4);

  private static final int MAX_PENALTY = Threshold.of(128);

  private volatile int penalty;
  private volatile int skipsRemaining;

  /** Whether the next request should skip its inline attempt. Each true result uses up one skip. */
  boolean shouldSkip() {
    int remaining = skipsRemaining;
    if (remaining > 0) {
      skipsRemaining = remaining - 1;
    }
    return remaining > 0;
  }

  void onCompleted() {
    int current = penalty;
    if (current > 0) {
      penalty = current - 1;
    }
  }

  void onAbandoned() {
    int current = penalty;
    skipsRemaining = current;
    penalty = Math.min(current + ABANDON_PENALTY, MAX_PENALTY);
  }
}
