package io.rutile.engine.rocks.scan;

import io.rutile.base.threshold.Threshold;

/**
 * Whether a short scan should begin past RocksDB's iterator. Where that was refused, or most
 * entries came from memtables, which only RocksDB can read, it will be so again for a while. So
 * each wasted attempt makes twice as many scans go without one. Lost updates between threads only
 * change how many.
 */
final class ScanBackoff {
  private static final int REST_MAX = Threshold.of(1 << 12);

  private volatile int rest;
  private volatile int untilTry;

  boolean shouldTry() {
    int left = untilTry;
    if (left > 0) {
      untilTry = left - 1;
      return false;
    }
    return true;
  }

  void onWasted() {
    int next = Math.min(2 * rest + 1, REST_MAX);
    rest = next;
    untilTry = next;
  }

  void onPaidOff() {
    if (rest > 0) {
      rest = 0;
    }
  }
}
