package io.rutile.pd.schedule;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import java.util.List;
import java.util.function.Predicate;

/**
 * Runs the checkers over all regions repeatedly, one slice of regions per patrol interval. A small
 * cluster fits in one slice and would needlessly be checked a hundred times a second, so a full
 * pass that finds no work lasts at least {@value #QUIET_ROUND_INTERVALS} intervals.
 *
 * <p>Owned by: the cluster loop.
 */
final class Patrol {
  private static final int QUIET_ROUND_INTERVALS = 10;

  static final int MIN_SLICE = 128;

  /** The approximate maximum number of slices per round. */
  private static final int MAX_SLICES = 1000;

  private byte[] cursor = Bytes.EMPTY;
  private long lastNanos;
  private int intervalsToWait = 1;

  /** The slices checked in the current round. */
  private int slices;

  private boolean foundWork;

  Patrol(long startNanos) {
    this.lastNanos = startNanos;
  }

  /**
   * Checks the next slice, if it is due.
   *
   * @param check returns whether the region needs an operator
   */
  void onTick(long nowNanos, long intervalNanos, RegionImage regions, Predicate<RegionInfo> check) {
    if ((nowNanos - lastNanos) / intervalsToWait < intervalNanos) {
      return;
    }
    lastNanos = nowNanos;
    int size = Math.max(MIN_SLICE, regions.size() / MAX_SLICES);
    List<RegionInfo> slice = regions.tree().scan(cursor, Bytes.EMPTY, size);
    for (RegionInfo region : slice) {
      foundWork |= check.test(region);
    }
    cursor = slice.size() < size ? Bytes.EMPTY : slice.getLast().endKey();
    slices++;
    intervalsToWait = 1;
    if (cursor.length == 0) {
      endRound();
    }
  }

  private void endRound() {
    if (!foundWork) {
      intervalsToWait += Math.max(0, QUIET_ROUND_INTERVALS - slices);
    }
    slices = 0;
    foundWork = false;
  }
}
