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
      safeTs.announce(index, 1000 + index, 1);
      if (applied > 0) {
        assertThat(safeTs.get()).isBetween(1000 + applied - lag, 1000 + applied);
      }
    }
    applied = 100;
    assertThat(safeTs.get()).isEqualTo(1100);
  }

  @Test
  void aMergeDropsPendingAnnouncements() {
    safeTs.announce(0, 10, 1);
    safeTs.announce(1, 20, 1);
    safeTs.announce(2, 30, 1);
    safeTs.lower(5);
    applied = 2;
    assertThat(safeTs.get()).isEqualTo(5);
  }

  @Test
  void anAnnouncementAppliesOnlyToItsEpochVersion() {
    safeTs.announce(0, 20, 1);
    safeTs.announce(0, 10, 2);
    assertThat(safeTs.announcedFor(2)).isZero();
    safeTs.announce(0, 30, 2);
    assertThat(safeTs.announcedFor(2)).isEqualTo(30);
  }
}
