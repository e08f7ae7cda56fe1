package io.rutile.backup.export;

import io.rutile.base.clock.Clock;
import io.rutile.txn.groups.BackgroundQuota;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Throttles an export with the store's {@link BackgroundQuota}, by pausing between batches of rows.
 * Owned by the export's thread.
 */
final class PacedRows implements Rows {
  /** The quota is charged once per step of this many batches, which is about a megabyte. */
  private static final int BATCHES_PER_STEP = 16;

  /**
   * Caps the time charged for one step. A longer step was waiting for external storage, which uses
   * no CPU.
   */
  private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final Rows rows;
  private final BackgroundQuota quota;
  private final Clock clock;
  private long batches;
  private long stepStartNanos;

  PacedRows(Rows rows, BackgroundQuota quota, Clock clock) {
    this.rows = rows;
    this.quota = quota;
    this.clock = clock;
    this.stepStartNanos = clock.monotonicNanos();
  }

  @Override
  public List<Row> next() {
    if (batches++ % BATCHES_PER_STEP == 0) {
      long workedNanos = Math.min(clock.monotonicNanos() - stepStartNanos, MAX_STEP_NANOS);
      clock.join(quota.chargeAndWait(workedNanos));
      stepStartNanos = clock.monotonicNanos();
    }
    return rows.next();
  }

  @Override
  public void close() {
    rows.close();
  }
}
