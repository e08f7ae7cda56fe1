package io.rutile.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.codec.Numbers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.txn.raw.TtlFilter;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterClockTest {
  private static final long NOW = 1_700_000_000_000L;
  private static final long DAY = Duration.ofDays(1).toMillis();
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();

  private final ManualClock local = new ManualClock(NOW);
  private final ClusterClock clock = new ClusterClock(local);

  @ParameterizedTest
  @CsvSource({"2, 0", "-2, 0", "0, 2", "0, -2"})
  void oneSkewedClockDoesNotExpireKeysEarly(int storeDays, int pdDays) {
    local.jumpWallMillis(storeDays * DAY);
    clock.onPdTime(NOW + pdDays * DAY);

    assertThat(drops(NOW + DAY)).isFalse();
    assertThat(clock.latestWallMillis()).isGreaterThan(NOW - MINUTE);
  }

  @Test
  void keysExpireOnTimeWhilePdIsDown() {
    clock.onPdTime(NOW + 3_000);
    local.advanceMillis(DAY);

    assertThat(clock.wallMillis()).isEqualTo(NOW + DAY).isEqualTo(clock.latestWallMillis());
    assertThat(drops(NOW + DAY - MINUTE)).isTrue();
  }

  @Test
  void nothingExpiresBeforePdHasAnswered() {
    assertThat(drops(NOW - DAY)).isFalse();
  }

  private boolean drops(long expiryMillis) {
    return new TtlFilter(clock, new MetricRegistry())
        .begin()
        .shouldDrop(Numbers.longBytes(expiryMillis / 1000));
  }
}
