package io.rutile.store.disk;

import java.util.ArrayDeque;

/**
 * The disk's slow score, from 1 (healthy) to 100, which PD uses to detect slow stores. Guarded by
 * {@link DiskActivity}.
 *
 * <p>A Raft log write counts as slow if it takes longer than {@code raftstore.inspect-interval}. A
 * write to the Raft log or the data engine that has been in flight for that long also counts. Each
 * update multiplies the score by a factor of up to two, which is reached when a tenth of the writes
 * are slow. Without slow writes, the score falls from 100 to 1 within five minutes.
 */
final class SlowScore {
  private static final double MAX_SCORE = 100;
  private static final double MAX_SLOW_RATIO = 0.1;
  private static final long RECOVERY_NANOS = 300_000_000_000L;
  private static final long UPDATE_INTERVAL_NANOS = 15_000_000_000L;

  private static final long RECENT_NANOS = 3_000_000_000L;

  private record SlowWrite(long endedNanos, long nanos) {}

  private final ArrayDeque<SlowWrite> recent = new ArrayDeque<>();
  private final long slowNanos;
  private long slowWriteNanos;
  private double score = 1;
  private long writes;
  private long slowWrites;
  private long updatedNanos;

  /** Creates a healthy score. Writes of at least {@code slowNanos} count as slow. */
  SlowScore(long slowNanos, long nowNanos) {
    this.slowNanos = slowNanos;
    this.updatedNanos = nowNanos;
  }

  /** Records the duration of a log write. */
  void onWrite(long nowNanos, long nanos) {
    writes++;
    if (nanos >= slowNanos) {
      slowWrites++;
      slowWriteNanos += nanos;
      expireOldWrites(nowNanos);
      recent.add(new SlowWrite(nowNanos, nanos));
    }
  }

  /** Running total of the time spent in slow log writes. */
  long slowWriteNanos() {
    return slowWriteNanos;
  }

  /**
   * Whether slow writes took up half of the last three seconds, which detects a slow disk long
   * before the score does. Requires at least two slow writes, since one long fsync is normal on a
   * busy disk.
   */
  boolean hasRecurringSlowWrites(long nowNanos) {
    expireOldWrites(nowNanos);
    return recent.size() > 1
        && 2 * recent.stream().mapToLong(SlowWrite::nanos).sum() >= RECENT_NANOS;
  }

  private void expireOldWrites(long nowNanos) {
    recent.removeIf(write -> nowNanos - write.endedNanos() > RECENT_NANOS);
  }

  /**
   * Returns the score, after updating it if the update interval has passed.
   *
   * @param pendingNanos the age of the oldest write in flight
   */
  int value(long nowNanos, long pendingNanos) {
    long elapsed = nowNanos - updatedNanos;
    if (elapsed >= UPDATE_INTERVAL_NANOS) {
      updatedNanos = nowNanos;
      boolean stuck = pendingNanos >= slowNanos;
      double slowRatio = stuck ? 1 : writes == 0 ? 0 : slowWrites / (double) writes;
      if (slowRatio == 0) {
        score -= MAX_SCORE * elapsed / RECOVERY_NANOS;
      } else {
        score *= 1 + Math.min(slowRatio, MAX_SLOW_RATIO) / MAX_SLOW_RATIO;
      }
      score = Math.clamp(score, 1, MAX_SCORE);
      writes = 0;
      slowWrites = 0;
    }
    return (int) score;
  }
}
