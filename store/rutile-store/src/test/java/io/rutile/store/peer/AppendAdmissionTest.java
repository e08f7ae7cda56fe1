package io.rutile.store.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AppendAdmissionTest {
  private static final long LIMIT = 1000;
  private static final long BUSY_BYTES = 50;

  private final ManualClock clock = new ManualClock(0);
  private final AppendAdmission admission = new AppendAdmission(clock);

  @ParameterizedTest
  @ValueSource(longs = {1, 200, 5000})
  void busyRegionsLeaveRoomForTheRetryOfARefusedOne(long bytes) {
    long queued = LIMIT;
    assertThat(admission.admit(0, bytes, queued, LIMIT)).isFalse();

    for (int write = 0; write < 20; write++) {
      queued -= 2 * BUSY_BYTES;
      for (long region = 1; region <= 30; region++) {
        queued += admission.admit(region, BUSY_BYTES, queued, LIMIT) ? BUSY_BYTES : 0;
      }
      assertThat(queued).isBetween(LIMIT / 2, LIMIT);
    }

    assertThat(admission.admit(0, bytes, queued, LIMIT)).isTrue();
  }

  @Test
  void onlyARegionThatKeepsRetryingKeepsItsPlace() {
    for (int retry = 0; retry < 10; retry++) {
      assertThat(admission.admit(1, 200, LIMIT, LIMIT)).isFalse();
      clock.advanceMillis(2000);
      assertThat(admission.admit(2, 200, 700, LIMIT)).isFalse();
    }

    clock.advanceMillis(4000);

    assertThat(admission.admit(2, 200, 700, LIMIT)).isTrue();
  }
}
