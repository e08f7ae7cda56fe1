package io.rutile.pd.recovery;

import io.rutile.base.bytes.KeyRange;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What every round of a dry run's reports has in common. Scheduling and splits go on meanwhile, and
 * stores report at different times, so each round misses the leaders of a few sound regions.
 * Waiting for those would never end. Guarded by the lock of {@link UnsafeRecovery}.
 */
final class DryRun {
  private final long firstNanos;
  private final Set<Long> hopeful;
  private List<KeyRange> gaps;

  DryRun(RangeSurvey first, long nowNanos) {
    this.firstNanos = nowNanos;
    this.hopeful = new HashSet<>(first.hopeful());
    this.gaps = first.gaps();
  }

  /** Takes in a round; returns whether regions still have time to recover by themselves. */
  boolean isSettling(RangeSurvey survey, long nowNanos) {
    hopeful.retainAll(survey.hopeful());
    KeyRanges earlier = new KeyRanges(gaps);
    gaps = survey.gaps().stream().flatMap(gap -> earlier.take(gap).stream()).toList();
    return !hopeful.isEmpty() && nowNanos - firstNanos < RangeRecovery.GRACE_NANOS;
  }

  /** The ranges that no round has seen served. */
  List<KeyRange> gaps() {
    return gaps;
  }
}
