package io.rutile.base.rate;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RateLimiterTest {
  private static final long SECOND = 1_000_000_000L;

  private final ManualClock clock = new ManualClock(0);
  private final AtomicLong rate = new AtomicLong(100);
  private final RateLimiter limiter = new RateLimiter(rate::get, clock);

  @Test
  void callersShareTheRate() {
    assertThat(limiter.reserve(50)).isEqualTo(SECOND / 2);
    assertThat(limiter.reserve(50)).as("after the first caller").isEqualTo(SECOND);
    clock.advanceNanos(SECOND / 2);
    assertThat(limiter.reserve(100)).isEqualTo(SECOND / 2 + SECOND);
  }

  @Test
  void idleTimeDoesNotAccumulateCredit() {
    assertThat(limiter.reserve(100)).isEqualTo(SECOND);
    clock.advanceNanos(60 * SECOND);
    assertThat(limiter.reserve(100)).isEqualTo(SECOND);
  }

  @Test
  void zeroIsNoLimit() {
    rate.set(0);
    assertThat(limiter.reserve(Long.MAX_VALUE)).isZero();
    assertThat(limiter.reserveOnCredit(1)).isZero();
  }

  @Test
  void reserveOnCreditDelaysTheNextCaller() {
    assertThat(limiter.reserveOnCredit(1_000)).isZero();
    assertThat(limiter.reserveOnCredit(100)).isEqualTo(10 * SECOND);
    assertThat(limiter.reserveOnCredit(100, 2 * SECOND)).isEqualTo(2 * SECOND);
    assertThat(limiter.reserveOnCredit(100)).as("the excess debt is dropped").isEqualTo(3 * SECOND);
  }

  @Test
  void changingRateClearsBacklog() {
    assertThat(limiter.reserve(1_000_000)).isEqualTo(10_000 * SECOND);
    rate.set(1_000);
    assertThat(limiter.reserve(1_000)).isEqualTo(SECOND);
  }
}
