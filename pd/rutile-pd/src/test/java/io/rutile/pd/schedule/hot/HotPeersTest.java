package io.rutile.pd.schedule.hot;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.PdHarness;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionInfo;
import org.junit.jupiter.api.Test;

class HotPeersTest {
  private final HotPeers hot = new HotPeers();

  @Test
  void cacheStaysBoundedUnderEvenLoadAndStillAdmitsHotSpot() {
    long regions = HotPeers.MAX_REGIONS + 100;
    for (int round = 0; round < 2; round++) {
      for (long id = 1; id <= regions; id++) {
        report(id, 1 << 20);
      }
      assertThat((long) hot.onStore(HotKind.WRITE, 1).size())
          .isLessThanOrEqualTo(HotPeers.MAX_REGIONS);
      hot.tick(0);
    }
    report(regions, 2 << 20);
    assertThat(hot.isHot(regions, 1)).isTrue();
  }

  @Test
  void aRegionThatWasHotForADayCoolsDownInTwoMinutes() {
    for (int minute = 0; minute < 24 * 60; minute++) {
      report(1, 60 << 20, 60);
    }
    report(1, 0, 60);
    assertThat(hot.isHot(1, 3)).isTrue();
    report(1, 0, 60);
    assertThat(hot.isHot(1, 1)).isFalse();
    assertThat(hot.onStore(HotKind.WRITE, 1)).isEmpty();
  }

  @Test
  void shortPausesAndEarlyHeartbeatsDoNotCoolARegionDown() {
    for (int burst = 0; burst < 10; burst++) {
      report(1, 60 << 20, 60);
      report(1, 0, 60);
      report(1, 0, 1);
      report(1, 0, 1);
    }
    assertThat(hot.isHot(1, 40)).isTrue();
  }

  private void report(long id, long bytes) {
    report(id, bytes, 1);
  }

  private void report(long id, long bytes, int seconds) {
    var meta = PdHarness.region(id, "", "", 1, 1);
    var flow =
        new RegionFlow(
            bytes, 0, 0, 0, 1, 0, true, 0, 0, 0, seconds, RegionFlow.NONE.queries(), null);
    hot.report(RegionInfo.ofMeta(meta, meta.getPeers(0)).withFlow(flow), 0);
  }
}
