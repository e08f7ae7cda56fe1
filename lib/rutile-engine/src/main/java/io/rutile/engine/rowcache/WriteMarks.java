package io.rutile.engine.rowcache;

import io.rutile.base.threshold.Threshold;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Detects whether a row may have changed since it was read. Each row hashes to a <em>mark</em>,
 * which it shares with other rows, so false positives are possible, but false negatives are not.
 *
 * <p>A mark holds the number of writes in flight to its rows, and the time at which the last of
 * them ended, on a logical clock that ticks whenever a write ends. A writer increments the count
 * <em>before</em> its change is visible, and reads the time <em>after</em> the change is visible to
 * all readers. It follows that:
 *
 * <ul>
 *   <li>a value that was current remains current while the mark is unchanged;
 *   <li>a value read from a snapshot is current if no write is in flight, and the mark's time is no
 *       later than the clock's reading before the snapshot was taken. Any write that the snapshot
 *       misses ends after that reading.
 * </ul>
 *
 * <p>Thread-safe and lock-free.
 */
final class WriteMarks {
  private static final int MARK_INDEX_BITS = Threshold.of(14);
  private static final int MARKS = 1 << MARK_INDEX_BITS;

  /** The bits of a mark that count writes in flight; the others hold the time. */
  private static final int COUNT_BITS = 20;

  private static final long COUNT_MASK = (1L << COUNT_BITS) - 1;

  private final AtomicLongArray marks = new AtomicLongArray(MARKS);
  private final AtomicLong globalMark = new AtomicLong();
  private final AtomicLong rangeMark = new AtomicLong();
  private final AtomicLong clock = new AtomicLong();

  private static int indexOf(long hash) {
    return (int) (hash >>> Long.SIZE - MARK_INDEX_BITS);
  }

  /** The current time, for a snapshot that is taken after this returns. */
  long now() {
    return clock.get();
  }

  void begin(long hash) {
    marks.getAndIncrement(indexOf(hash));
  }

  /** Begins a write that may change any row. */
  void beginAll() {
    globalMark.getAndIncrement();
  }

  /** Begins a write to key ranges. It keeps new rows out, but does not invalidate cached ones. */
  void beginRanges() {
    rangeMark.getAndIncrement();
  }

  void endRanges(long time) {
    rangeMark.getAndUpdate(mark -> withWriteEnded(mark, time));
  }

  long rangeMark() {
    return rangeMark.get();
  }

  /** Advances the clock, and returns the end time for all writes of a batch. */
  long tick() {
    return clock.incrementAndGet();
  }

  void end(long hash, long time) {
    marks.getAndUpdate(indexOf(hash), mark -> withWriteEnded(mark, time));
  }

  void endAll(long time) {
    globalMark.getAndUpdate(mark -> withWriteEnded(mark, time));
  }

  private static long withWriteEnded(long mark, long time) {
    return Math.max(mark >>> COUNT_BITS, time) << COUNT_BITS | (mark & COUNT_MASK) - 1;
  }

  long mark(long hash) {
    return marks.get(indexOf(hash));
  }

  /** The mark of writes that may change any row. */
  long globalMark() {
    return globalMark.get();
  }

  /**
   * Whether no write has ended since {@code time}, and none is in flight except the caller's.
   *
   * @param ownWrites the number of writes that the caller has begun on this mark
   */
  static boolean isCurrent(long mark, long time, int ownWrites) {
    return (mark & COUNT_MASK) == ownWrites && mark >>> COUNT_BITS <= time;
  }
}
