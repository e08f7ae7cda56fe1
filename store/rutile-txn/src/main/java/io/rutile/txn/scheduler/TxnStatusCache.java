package io.rutile.txn.scheduler;

import io.rutile.txn.command.TxnStatusView;

/**
 * A fixed-size cache of the commit_ts of recently committed transactions. It is {@link #WAYS}-way
 * set associative, and a new entry evicts the oldest transaction of its set. Thread-safe.
 */
public final class TxnStatusCache implements TxnStatusView {
  private static final int WAYS = 4;
  private static final int LOCKS = 64;

  private final long[] startTs;
  private final long[] commitTs;
  private final int setMask;
  private final Object[] locks = new Object[LOCKS];

  /**
   * @param capacity number of transactions, rounded up to a power of two; 16 bytes each
   */
  public TxnStatusCache(int capacity) {
    int sets = Integer.highestOneBit(Math.max(1, 2 * (Math.max(capacity, WAYS) / WAYS) - 1));
    startTs = new long[sets * WAYS];
    commitTs = new long[sets * WAYS];
    setMask = sets - 1;
    for (int i = 0; i < LOCKS; i++) {
      locks[i] = new Object();
    }
  }

  @Override
  public long committedTs(long start) {
    int set = setOf(start);
    synchronized (locks[set % LOCKS]) {
      for (int i = set * WAYS; i < (set + 1) * WAYS; i++) {
        if (startTs[i] == start) {
          return commitTs[i];
        }
      }
      return 0;
    }
  }

  public void recordCommit(long start, long commit) {
    if (start == 0 || commit == 0) {
      return;
    }
    int set = setOf(start);
    synchronized (locks[set % LOCKS]) {
      int slot = set * WAYS;
      for (int i = set * WAYS; i < (set + 1) * WAYS; i++) {
        if (startTs[i] == start) {
          slot = i;
          break;
        }
        if (Long.compareUnsigned(startTs[i], startTs[slot]) < 0) {
          slot = i;
        }
      }
      startTs[slot] = start;
      commitTs[slot] = commit;
    }
  }

  private int setOf(long start) {
    long hash = start * 0x9E3779B97F4A7C15L;
    return (int) (hash >>> 32) & setMask;
  }
}
