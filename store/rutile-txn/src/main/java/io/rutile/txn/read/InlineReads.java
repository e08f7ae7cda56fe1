package io.rutile.txn.read;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.groups.Turn;
import io.rutile.txn.pool.Priority;
import java.util.List;

/**
 * Decides which requests do their reads on the event loop that decoded them, which saves a thread
 * handoff or two. For a write command, that is everything up to its proposal.
 *
 * <p>An inline read is {@linkplain CacheOnlyReads cache-only}. It is abandoned, and restarts on the
 * pool, when it needs a file, scans a few thousand entries, or outgrows the free part of its {@link
 * RequestMemory}. An abandoned attempt costs more than a completed one saves, so once more than a
 * fifth of them are abandoned, each sends the next requests straight to the pool.
 *
 * <p>Thread-safe. Lost updates only change the length of a backoff.
 */
public final class InlineReads {
  /** The most keys or ranges that a short read asks for. */
  public static final int KEYS_MAX = 128;

  private static final int SCAN_ROWS_MAX = 64;

  /** An abandoned attempt adds this to the debt, and a completed one takes one off. */
  private static final int ABANDON_COST = 4;

  private static final int DEBT_MAX = 128;

  private final CompatCounter.Child completed;
  private final CompatCounter.Child abandoned;
  private volatile int debt;
  private volatile int toSkip;

  public InlineReads(MetricRegistry registry, String pool) {
    CompatCounter tasks =
        registry.counter(
            "rutile_inline_tasks_total",
            "Tasks that started on an event loop, by whether they completed there.",
            "pool",
            "result");
    completed = tasks.labels(pool, "completed");
    abandoned = tasks.labels(pool, "abandoned");
  }

  /**
   * Whether a KV scan with this unsigned limit is short. A longer one gains more from the block
   * reader, which only the pool may use.
   */
  public static boolean isShortScan(int limit) {
    return Integer.compareUnsigned(limit, SCAN_ROWS_MAX) <= 0;
  }

  /** The snapshot for a cache-only command, which is abandoned if it exceeds the work budget. */
  public static RegionSnapshot budgeted(RegionSnapshot snapshot) {
    return new WatchedSnapshot(snapshot, new WorkBudget(() -> {}));
  }

  boolean admits(List<? extends Read<?>> reads, Turn turn, Asker asker) {
    if (reads.size() > KEYS_MAX) {
      return false;
    }
    for (Read<?> read : reads) {
      if (!read.isShort() || read.context().getNotFillCache()) {
        return false;
      }
    }
    return admits(turn, asker);
  }

  /**
   * Whether a short request may start on the calling thread. Low-priority and background work
   * always queues, so that it yields to the rest.
   */
  public boolean admits(Turn turn, Asker asker) {
    if (!asker.hasInlineBudget() || turn.background() || turn.priority() == Priority.LOW) {
      return false;
    }

    return !skips();
  }

  /** Whether this request falls into a backoff. */
  boolean skips() {
    int left = toSkip;
    if (left > 0) {
      toSkip = left - 1;
    }
    return left > 0;
  }

  public void onCompleted() {
    completed.increment();
    int owed = debt;
    if (owed > 0) {
      debt = owed - 1;
    }
  }

  public void onAbandoned() {
    abandoned.increment();
    int owed = debt;
    toSkip = owed;
    debt = Math.min(owed + ABANDON_COST, DEBT_MAX);
  }
}
