package io.rutile.store.region;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SafeTsTest {
  private long applied;
  private final SafeTs safeTs = new SafeTs(() -> applied);

  @Test
  void aReplicaThatAlwaysLagsStillAdvances() {
    int lag = 3;
    for (long index = 1; index <= 100; index++) {
      applied = index - lag;
      safeTs.announce(index, 1000 + index);
      if (applied > 0) {
        assertThat(safeTs.get()).isBetween(1000 + applied - lag, 1000 + applied);
      }
    }
    applied = 100;
    assertThat(safeTs.get()).isEqualTo(1100);
  }

  @Test
  void aMergeDropsTheAnnouncementsThatWait() {
    safeTs.announce(0, 10);
    safeTs.announce(1, 20);
    safeTs.announce(2, 30);
    safeTs.lower(5);
    applied = 2;
    assertThat(safeTs.get()).isEqualTo(5);
  }
}
