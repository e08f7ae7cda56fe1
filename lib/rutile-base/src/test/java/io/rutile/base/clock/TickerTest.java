package io.rutile.base.clock;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TickerTest {
  private final ManualClock clock = new ManualClock(0);
  private final Ticker ticker = new Ticker(clock, Duration.ofMillis(100));

  @Test
  void ticksOncePerPeriod() {
    assertThat(ticker.tryTick()).isFalse();
    clock.advanceMillis(99);
    assertThat(ticker.tryTick()).isFalse();
    clock.advanceMillis(1);
    assertThat(ticker.tryTick()).isTrue();
    assertThat(ticker.tryTick()).isFalse();
  }

  @Test
  void missedTicksAreDropped() {
    clock.advanceMillis(950);
    assertThat(ticker.tryTick()).isTrue();
    assertThat(ticker.nextNanos() - clock.monotonicNanos())
        .isEqualTo(Duration.ofMillis(100).toNanos());
    clock.advanceMillis(99);
    assertThat(ticker.tryTick()).isFalse();
  }
}
