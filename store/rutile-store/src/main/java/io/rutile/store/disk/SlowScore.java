package io.rutile.store.disk;

import java.util.ArrayDeque;

/**
 * The disk's slow score, from 1 (healthy) to 100, which PD uses to detect slow stores. Guarded by
 * {@link DiskActivity}.
 *
 * <p>A Raft log write that takes longer than {@code raftstore.inspect-interval} counts as slow, and
 * so does a write to either disk that has been in flight that long. Each update multiplies the
 * score by up to two, the maximum being reached when a tenth of the writes are slow. Without slow
 * writes, it falls from 100 to 1 within five minutes.
 */
final class SlowScore {
  private static final double WORST = 100;
  private static final double SLOW_SHARE_MAX = 0.1;
  private static final long RECOVERY_NANOS = 300_000_000_000L;
  private static final long UPDATE_INTERVAL_NANOS = 15_000_000_000L;

  private static final long RECENT_NANOS = 3_000_000_000L;

  private record SlowWrite(long endedNanos, long nanos) {}

  private final ArrayDeque<SlowWrite> recent = new ArrayDeque<>();
  private final long slowNanos;
  private long slowWriteNanos;
  private double score = 1;
  private long writes;
  private long slow;
  private long updatedNanos;

  /**
   * Creates a healthy score.
   *
   * @param slowNanos the duration from which a write counts as slow
   * @param nowNanos the current monotonic time
   */
  SlowScore(long slowNanos, long nowNanos) {
    this.slowNanos = slowNanos;
    this.updatedNanos = nowNanos;
  }

  /** Records the duration of a log write. */
  void onWrite(long nowNanos, long nanos) {
    writes++;
    if (nanos >= slowNanos) {
      slow++;
      slowWriteNanos += nanos;
      forgetOldWrites(nowNanos);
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
    forgetOldWrites(nowNanos);
    return recent.size() > 1
        && 2 * recent.stream().mapToLong(SlowWrite::nanos).sum() >= RECENT_NANOS;
  }

  private void forgetOldWrites(long nowNanos) {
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
      double share = stuck ? 1 : writes == 0 ? 0 : slow / (double) writes;
      if (share == 0) {
        score -= WORST * elapsed / RECOVERY_NANOS;
      } else {
        score *= 1 + Math.min(share, SLOW_SHARE_MAX) / SLOW_SHARE_MAX;
      }
      score = Math.clamp(score, 1, WORST);
      writes = 0;
      slow = 0;
    }
    return (int) score;
  }
}
