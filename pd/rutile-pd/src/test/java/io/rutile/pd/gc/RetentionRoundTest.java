package io.rutile.pd.gc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.RetentionKey;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.keyspace.Keyspaces;
import io.rutile.pd.meta.MetaPaths;
import java.time.Duration;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RetentionRoundTest {
  private static final long NOW_MILLIS = 1_700_000_000_000L;
  private static final GcScope ALL = GcScope.of(GcScope.UNIFIED);

  private final ManualClock clock = new ManualClock(NOW_MILLIS);
  private final MetaKv meta = new MetaKv(new MemoryMetaStore(clock));
  private final MetaPaths paths = new MetaPaths(7);
  private final Keyspaces keyspaces = new Keyspaces(clock, meta, paths);
  private final GcStates gc = new GcStates(clock, meta, paths, keyspaces);

  @BeforeEach
  void bootstrap() {
    keyspaces.bootstrap();
  }

  @Test
  void locksAreResolvedBetweenTheTwoSafePoints() {
    advance(upTo -> {
      assertThat(meta.text(RetentionKey.PATH)).isEqualTo("600000");
      assertThat(gc.txnSafePoint(ALL)).isEqualTo(upTo);
      assertThat(gc.gcSafePoint(ALL)).isZero();
      return upTo;
    });

    assertThat(gc.gcSafePoint(ALL)).isEqualTo(minutesAgo(10));
  }

  @Test
  void barriersServicesAndRunningTransactionsHoldTheSafePoint() {
    gc.setBarrier(GcScope.UNIFIED, "cdc", minutesAgo(40), 3600);
    gc.updateService(GcScope.UNIFIED, "br", 3600, minutesAgo(30));
    advance(upTo -> upTo);
    assertThat(gc.gcSafePoint(ALL)).isEqualTo(minutesAgo(40));

    gc.deleteBarrier(GcScope.UNIFIED, "cdc");
    advance(upTo -> upTo);
    assertThat(gc.gcSafePoint(ALL)).isEqualTo(minutesAgo(30));

    gc.updateService(GcScope.UNIFIED, "br", 0, 0);
    advance(upTo -> minutesAgo(20));
    assertThat(gc.gcSafePoint(ALL)).isEqualTo(minutesAgo(20));
  }

  @Test
  void anUnreachableRegionHoldsTheSafePoint() {
    assertThatThrownBy(() ->
            advance(upTo -> {
              throw new IllegalStateException("no leader");
            }))
        .hasMessage("no leader");
    assertThat(gc.gcSafePoint(ALL)).isZero();

    advance(upTo -> upTo);
    assertThat(gc.gcSafePoint(ALL)).isEqualTo(minutesAgo(10));
  }

  @Test
  void onlyScopesWithoutTidbAdvance() {
    long own = keyspaces.create("own", Map.of("gc_management_type", "keyspace_level")).getId();
    meta.put("/tidb/server/info/a", "{}");

    advance(upTo -> upTo);

    assertThat(gc.txnSafePoint(ALL)).isZero();
    assertThat(gc.gcSafePoint(GcScope.of(own))).isEqualTo(minutesAgo(10));
  }

  private void advance(LongUnaryOperator resolveLocks) {
    new RetentionRound(gc, meta, resolveLocks).advance(Duration.ofMinutes(10), minutesAgo(0));
  }

  private static long minutesAgo(int minutes) {
    return TimeStamp.compose(NOW_MILLIS - Duration.ofMinutes(minutes).toMillis(), 0);
  }
}
