package io.rutile.store.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SnapshotThrottleTest {
  private static final long MIB = 1 << 20;

  private final ManualClock clock = new ManualClock(0);
  private final SnapshotThrottle pace = new SnapshotThrottle(clock);

  /**
   * Returns the rate, in MiB/s, of a snapshot builder that would reach 125 MiB/s without a limit.
   */
  private long buildRate(long limit) {
    long end = clock.monotonicNanos() + 20_000_000_000L;
    while (clock.monotonicNanos() < end) {
      clock.advanceNanos(500_000 + pace.reserve(MIB / 16, limit));
    }
    return Math.round(pace.drainMovedBytes() / 20.0 / MIB);
  }

  @Test
  void buildsRunAtTheLowerOfLimitAndBudget() {
    assertThat(buildRate(0)).isEqualTo(125);
    assertThat(buildRate(100 * MIB)).isEqualTo(100);
    pace.setBudget(8 * MIB);
    assertThat(buildRate(100 * MIB)).isEqualTo(8);
    assertThat(buildRate(0)).isEqualTo(8);
    assertThat(buildRate(2 * MIB)).isEqualTo(2);
  }

  @Test
  void slotsAreDeniedOnlyWhileSlowBuildsAreBacklogged() {
    pace.setBudget(8 * MIB);
    for (long region = 1; region <= 16; region++) {
      assertThat(pace.tryAcquireSlot(region)).isTrue();
    }
    assertThat(pace.tryAcquireSlot(17)).isFalse();
    clock.advanceMillis(1_000);
    LongStream.rangeClosed(1, 13).forEach(pace::releaseSlot);
    assertThat(pace.tryAcquireSlot(17)).isTrue();
    assertThat(pace.tryAcquireSlot(18)).isFalse();
  }

  @Test
  void urgentSnapshotTemporarilyBypassesTheBudgetButNotTheLimit() {
    pace.setBudget(8 * MIB);
    pace.onUrgentSnapshot();
    assertThat(buildRate(100 * MIB)).isEqualTo(100);
    clock.advanceMillis(10_000);
    assertThat(buildRate(100 * MIB)).isEqualTo(8);
  }
}
