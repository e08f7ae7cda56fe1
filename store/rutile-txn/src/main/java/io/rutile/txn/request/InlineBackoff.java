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
  private static final int ABANDON_COST = Threshold.of(4);

  private static final int DEBT_MAX = Threshold.of(128);

  private volatile int debt;
  private volatile int toSkip;

  /** Whether the next request should skip its inline attempt. Each true result uses up one skip. */
  boolean skips() {
    int left = toSkip;
    if (left > 0) {
      toSkip = left - 1;
    }
    return left > 0;
  }

  void onCompleted() {
    int owed = debt;
    if (owed > 0) {
      debt = owed - 1;
    }
  }

  void onAbandoned() {
    int owed = debt;
    toSkip = owed;
    debt = Math.min(owed + ABANDON_COST, DEBT_MAX);
  }
}
