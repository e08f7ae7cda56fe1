package io.rutile.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SlowScoreTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private final SlowScore score = new SlowScore(100 * MILLI, 0);
  private long now;
  private long pendingNanos;

  private void recordWrites(int count, long nanos) {
    for (int i = 0; i < count; i++) {
      score.onWrite(now, nanos);
    }
  }

  private long scoreAfter(long nanos) {
    now += nanos;
    return score.value(now, pendingNanos);
  }

  @Test
  void slowWritesDoubleTheScoreUpToTheMaximum() {
    assertThat(scoreAfter(15 * SECOND)).isEqualTo(1);
    long last = 1;
    for (int update = 0; update < 7; update++) {
      recordWrites(90, MILLI);
      recordWrites(10, 100 * MILLI);
      long next = scoreAfter(15 * SECOND);
      assertThat(next).isEqualTo(Math.min(100, last * 2));
      last = next;
    }
    assertThat(last).isEqualTo(100);
  }

  @Test
  void onlyRecurringSlowWritesIndicateASlowDisk() {
    recordWrites(1, 1_900 * MILLI);
    assertThat(score.hasRecurringSlowWrites(now)).isFalse();
    now += 4 * SECOND;
    recordWrites(1_000, 99 * MILLI);
    recordWrites(3, 450 * MILLI);
    assertThat(score.hasRecurringSlowWrites(now)).isFalse();
    recordWrites(1, 450 * MILLI);
    assertThat(score.hasRecurringSlowWrites(now)).isTrue();
    assertThat(score.hasRecurringSlowWrites(now + 4 * SECOND)).isFalse();
    assertThat(score.slowWriteNanos()).isEqualTo(3_700 * MILLI);
  }

  @Test
  void fewSlowWritesCountLess() {
    recordWrites(95, MILLI);
    recordWrites(5, 200 * MILLI);
    recordWrites(0, 0);
    assertThat(scoreAfter(15 * SECOND)).isEqualTo(1);
    recordWrites(95, MILLI);
    recordWrites(5, 200 * MILLI);
    assertThat(scoreAfter(15 * SECOND)).as("1.5 * 1.5").isEqualTo(2);
  }

  @Test
  void aWriteThatDoesNotEndCountsAsSlow() {
    pendingNanos = SECOND;
    for (int update = 0; update < 7; update++) {
      scoreAfter(15 * SECOND);
    }
    assertThat(score.value(now, pendingNanos)).isEqualTo(100);
  }

  @Test
  void theScoreRecoversWithinFiveMinutes() {
    pendingNanos = SECOND;
    for (int update = 0; update < 7; update++) {
      scoreAfter(15 * SECOND);
    }
    pendingNanos = 0;
    score.onWrite(now, now);
    scoreAfter(15 * SECOND);
    for (int update = 0; update < 10; update++) {
      scoreAfter(15 * SECOND);
    }
    assertThat(score.value(now, pendingNanos)).isBetween(45, 55);
    scoreAfter(150 * SECOND);
    assertThat(score.value(now, pendingNanos)).isEqualTo(1);
  }
}
