package io.rutile.pd.schedule;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import java.util.List;
import java.util.function.Predicate;

/**
 * Goes over all regions again and again, a slice at a time. A small cluster is through in one
 * slice, and would be checked a hundred times a second to no end: so a round that finds nothing
 * lasts at least {@value #QUIET_ROUND_INTERVALS} intervals.
 *
 * <p>Owned by: the cluster loop.
 */
final class Patrol {
  private static final int QUIET_ROUND_INTERVALS = 10;

  static final int MIN_SLICE = 128;

  /** A round has about this many slices at most. */
  private static final int MAX_SLICES = 1000;

  private byte[] cursor = Bytes.EMPTY;
  private long lastNanos;
  private int intervalsToWait = 1;

  /** Of the round so far. */
  private int slices;

  private boolean found;

  Patrol(long startNanos) {
    this.lastNanos = startNanos;
  }

  /**
   * Checks the next slice, if it is due.
   *
   * @param check says whether there is something to do for the region
   */
  void onTick(long nowNanos, long intervalNanos, RegionImage regions, Predicate<RegionInfo> check) {
    if ((nowNanos - lastNanos) / intervalsToWait < intervalNanos) {
      return;
    }
    lastNanos = nowNanos;
    int size = Math.max(MIN_SLICE, regions.size() / MAX_SLICES);
    List<RegionInfo> slice = regions.tree().scan(cursor, Bytes.EMPTY, size);
    for (RegionInfo region : slice) {
      found |= check.test(region);
    }
    cursor = slice.size() < size ? Bytes.EMPTY : slice.getLast().endKey();
    slices++;
    intervalsToWait = 1;
    if (cursor.length == 0) {
      endRound();
    }
  }

  private void endRound() {
    if (!found) {
      intervalsToWait += Math.max(0, QUIET_ROUND_INTERVALS - slices);
    }
    slices = 0;
    found = false;
  }
}
