package io.rutile.pd.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import org.junit.jupiter.api.Test;

class RegionCapacityTest {
  private final RegionCapacity capacity = new RegionCapacity(new ManualClock(0), 512 << 20);

  @Test
  void regionsGetTheUnusedMetadataQuota() {
    assertThat(capacity.maxRegions(0)).isEqualTo(163_840);
    assertThat(capacity.maxRegions(136 << 20)).isEqualTo(32_768);
  }

  @Test
  void warnsNearTheCapacityAndDoesNotRepeatAtOnce() {
    assertThat(capacity.check(140_000, 0)).isFalse();
    assertThat(capacity.check(150_000, 0)).isTrue();
    assertThat(capacity.check(150_000, 0)).isFalse();
  }
}
