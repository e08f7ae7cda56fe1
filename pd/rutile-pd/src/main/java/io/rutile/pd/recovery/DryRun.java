package io.rutile.pd.recovery;

import io.rutile.base.bytes.KeyRange;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The state of a dry run of unsafe recovery: the intersection of what the stores reported in all
 * its rounds. Scheduling and splits continue during a dry run, and stores report at different
 * times, so each round of reports misses the leaders of a few healthy regions. A round that
 * includes every leader might never occur. Guarded by the lock of {@link UnsafeRecovery}.
 */
final class DryRun {
  private final long firstNanos;
  private final Set<Long> recoverable;
  private List<KeyRange> gaps;

  DryRun(RangeSurvey first, long nowNanos) {
    this.firstNanos = nowNanos;
    this.recoverable = new HashSet<>(first.recoverable());
    this.gaps = first.gaps();
  }

  /**
   * Adds a round, and returns whether any region is still within its grace period to recover on its
   * own.
   */
  boolean addRoundAndCheckGracePeriod(RangeSurvey survey, long nowNanos) {
    recoverable.retainAll(survey.recoverable());
    KeyRanges earlier = new KeyRanges(gaps);
    gaps = survey.gaps().stream().flatMap(gap -> earlier.subtract(gap).stream()).toList();
    return !recoverable.isEmpty() && nowNanos - firstNanos < RangeRecovery.GRACE_NANOS;
  }

  /** The key ranges that no working region served in any round. */
  List<KeyRange> gaps() {
    return gaps;
  }
}
