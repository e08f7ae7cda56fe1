package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.Numbers;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Region;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PatrolTest {
  private static final long INTERVAL_NANOS = 10_000_000;

  @Test
  void aSmallHealthyClusterIsCheckedEveryTenthInterval() {
    assertThat(countChecks(60, 100, false))
        .hasSize(60)
        .allSatisfy((id, n) -> assertThat(n).isEqualTo(10));
  }

  @Test
  void thePatrolDoesNotPauseWhileItFindsWork() {
    assertThat(countChecks(60, 100, true))
        .hasSize(60)
        .allSatisfy((id, n) -> assertThat(n).isEqualTo(100));
  }

  @Test
  void aLargeClusterIsCheckedContinuously() {
    int slices = 20;

    assertThat(countChecks(slices * 128, 5 * slices, false))
        .hasSize(slices * 128)
        .allSatisfy((id, n) -> assertThat(n).isEqualTo(5));
  }

  /** Counts how often each region is checked during {@code intervals}. */
  private static Map<Long, Integer> countChecks(
      int regionCount, int intervals, boolean firstNeedsRepair) {
    RegionImage regions = RegionImage.EMPTY;
    for (int id = 1; id <= regionCount; id++) {
      Region region =
          Region.newBuilder()
              .setId(id)
              .setStartKey(id == 1 ? ByteString.EMPTY : key(id))
              .setEndKey(id == regionCount ? ByteString.EMPTY : key(id + 1))
              .build();
      regions = regions.put(RegionInfo.ofMeta(region, null));
    }
    Patrol patrol = new Patrol(0);
    Map<Long, Integer> checks = new HashMap<>();
    for (int i = 1; i <= intervals; i++) {
      patrol.onTick(
          i * INTERVAL_NANOS,
          INTERVAL_NANOS,
          regions,
          region -> {
            checks.merge(region.id(), 1, Integer::sum);
            return firstNeedsRepair && region.id() == 1;
          });
    }
    return checks;
  }

  private static ByteString key(long id) {
    return ByteString.copyFrom(Numbers.longBytes(id));
  }
}
