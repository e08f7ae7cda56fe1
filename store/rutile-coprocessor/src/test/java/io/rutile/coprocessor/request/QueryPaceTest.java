package io.rutile.coprocessor.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualClock;
import io.rutile.region.RegionErrorException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class QueryPaceTest {
  private final ManualClock clock = new ManualClock(0);

  @Test
  void runsAFullSliceAfterALongYield() {
    AtomicInteger yields = new AtomicInteger();
    QueryPace pace =
        new QueryPace(
            clock,
            TimeUnit.SECONDS.toNanos(1),
            () -> {
              yields.incrementAndGet();
              clock.advanceMillis(3);
            });
    clock.advanceMillis(5);
    pace.pass();
    clock.advanceNanos(199_000);
    pace.pass();
    assertThat(yields).hasValue(1);
    clock.advanceNanos(1_000);
    pace.pass();
    assertThat(yields).hasValue(2);
  }

  @Test
  void abortsAQueryAtItsDeadline() {
    long deadline = TimeUnit.SECONDS.toNanos(1);
    QueryPace pace = new QueryPace(clock, deadline);
    pace.pass();
    clock.advanceMillis(999);
    pace.pass();
    clock.advanceMillis(1);
    assertThatThrownBy(() -> pace.pass()).isInstanceOf(RegionErrorException.class);
  }
}
