package io.rutile.backup.export;

import io.rutile.base.clock.Clock;
import io.rutile.txn.groups.BackgroundQuota;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Pauses an export between batches while the store paces background work. Its cursors are closed
 * during a pause, and at least once a second, so that they pin no flushed memtables. Owned by its
 * thread.
 */
final class PacedRows implements Rows {
  /** About a megabyte. */
  private static final int BATCHES_PER_STEP = 16;

  /** A longer step has waited for the external storage, which costs no CPU. */
  private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long MAX_CURSOR_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Rows rows;
  private final Runnable check;
  private final BackgroundQuota quota;
  private final Clock clock;
  private long batches;
  private long openedNanos;
  private boolean reopened;
  private long stepBeganNanos;

  /**
   * @param check throws if new cursors may have missed rows of the snapshot
   */
  PacedRows(Rows rows, BackgroundQuota quota, Clock clock, Runnable check) {
    this.check = check;
    this.openedNanos = clock.monotonicNanos();
    this.rows = rows;
    this.quota = quota;
    this.clock = clock;
    this.stepBeganNanos = clock.monotonicNanos();
  }

  @Override
  public List<Row> next() {
    if (batches++ % BATCHES_PER_STEP == 0) {
      long worked = Math.min(clock.monotonicNanos() - stepBeganNanos, MAX_STEP_NANOS);
      CompletableFuture<?> pause = quota.afterWorking(worked).toCompletableFuture();
      if (!pause.isDone() || clock.monotonicNanos() - openedNanos > MAX_CURSOR_NANOS) {
        releaseCursors();
      }
      clock.join(pause);
      stepBeganNanos = clock.monotonicNanos();
    }
    List<Row> batch = rows.next();
    if (reopened) {
      check.run();
    }
    return batch;
  }

  @Override
  public void releaseCursors() {
    rows.releaseCursors();
    reopened = true;
    openedNanos = clock.monotonicNanos();
  }

  @Override
  public void close() {
    rows.close();
  }
}
