package io.rutile.base.error;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogThrottleTest {
  @Test
  void logsTheFirstOccurrenceAndThenOnePerInterval() {
    ManualClock clock = new ManualClock(0);
    LogThrottle throttle = new LogThrottle(clock, Duration.ofSeconds(30));
    List<Long> logged = new ArrayList<>();
    for (int i = 0; i < 400; i++) {
      long count = throttle.record();
      if (count > 0) {
        logged.add(count);
      }
      clock.advanceMillis(200);
    }
    assertThat(logged).containsExactly(1L, 150L, 150L);
  }
}
