package io.rutile.txn.read;

import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.IncompleteReadException;

/**
 * A {@link WatchedSnapshot} check that abandons a read after a few thousand entries, so that it can
 * start again where long reads belong. Owned by the thread that runs the read.
 */
final class WorkBudget implements Runnable {
  /** There is one check per batch, or per few hundred entries. */
  private static final int CHECKS_MAX = 16;

  private final Runnable check;
  private int checks;

  WorkBudget(Runnable check) {
    this.check = check;
  }

  @Override
  public void run() {
    check.run();
    if (++checks > CHECKS_MAX) {
      throw CacheOnlyReads.isActive() ? CacheOnlyReads.abandon() : new IncompleteReadException();
    }
  }

  /** If so, the read's outcome is void, even if it has caught the exception. */
  boolean isSpent() {
    return checks > CHECKS_MAX;
  }
}
