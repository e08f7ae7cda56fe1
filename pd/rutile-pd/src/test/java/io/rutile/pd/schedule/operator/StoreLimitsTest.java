package io.rutile.pd.schedule.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreSettings;
import io.rutile.proto.metapb.Store;
import org.junit.jupiter.api.Test;

/**
 * Tests how many moves per minute the default limit of 15 allows for a store that reports no
 * bandwidth.
 */
class StoreLimitsTest {
  private static final long TICK_NANOS = 10_000_000L;
  private static final long MINUTE_NANOS = 60_000_000_000L;

  private final StoreLimits limits = new StoreLimits();
  private final StoreInfo store = StoreInfo.of(Store.newBuilder().setId(1).build(), 0, 0);

  private static ClusterImage imageAt(long nanos) {
    return new ClusterImage(PdConfig.DEFAULT, LongTree.empty(), RegionImage.EMPTY, nanos);
  }

  private int movesInAMinute(long sizeMib) {
    int moves = 0;
    for (long now = 0; now < MINUTE_NANOS; now += TICK_NANOS) {
      if (limits.isAvailable(store, true, imageAt(now))) {
        limits.consume(store, true, sizeMib, imageAt(now));
        moves++;
      }
    }
    return moves;
  }

  @Test
  void largeRegionsMoveOnceEveryFourSeconds() {
    assertThat(movesInAMinute(96)).isEqualTo(15);
  }

  @Test
  void smallRegionsMoveFiveTimesAsFast() {
    assertThat(movesInAMinute(10)).isBetween(74, 75);
  }

  @Test
  void anUnsetLimitIsStoredSoThatEarlierReleasesReadTheirDefault() {
    StoreSettings settings = StoreSettings.DEFAULT.withLimits(15.0, null);
    assertThat(settings.storedLimits()).isEqualTo("15.0 15");
    assertThat(StoreSettings.DEFAULT.withStoredLimits("15.0 15")).isEqualTo(settings);
  }

  @Test
  void emptyRegionsAreNotLimited() {
    assertThat(movesInAMinute(1)).isEqualTo((int) (MINUTE_NANOS / TICK_NANOS));
  }

  @Test
  void unusedTokensDoNotAccumulate() {
    assertThat(limits.isAvailable(store, true, imageAt(0))).isTrue();
    ClusterImage later = imageAt(10 * MINUTE_NANOS);
    limits.consume(store, true, 96, later);
    assertThat(limits.isAvailable(store, true, later)).isFalse();
    assertThat(limits.isAvailable(store, false, later))
        .as("the remove-peer limit is separate")
        .isTrue();
  }
}
