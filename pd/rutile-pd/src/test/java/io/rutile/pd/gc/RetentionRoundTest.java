package io.rutile.pd.gc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.testing.FirstSeed;
import io.rutile.client.pd.RetentionKey;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.keyspace.Keyspaces;
import io.rutile.pd.meta.MetaPaths;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RetentionRoundTest {
  private static final long NOW_MILLIS = 1_700_000_000_000L;
  private static final Duration RETENTION = Duration.ofMinutes(10);
  private static final GcScope UNIFIED = GcScope.of(GcScope.UNIFIED);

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
  void locksAreResolvedBeforeEitherSafePointMoves() {
    advance(resolveTs -> {
      assertThat(meta.getString(RetentionKey.PATH)).isEqualTo("600000");
      assertThat(gc.txnSafePoint(UNIFIED)).isZero();
      assertThat(gc.gcSafePoint(UNIFIED)).isZero();
      return resolveTs;
    });

    assertThat(gc.txnSafePoint(UNIFIED)).isEqualTo(minutesAgo(10));
    assertThat(gc.gcSafePoint(UNIFIED)).isEqualTo(minutesAgo(10));
  }

  @Test
  void barrierSetDuringLockResolutionBlocksSafePoint() {
    advance(resolveTs -> {
      gc.setBarrier(GcScope.UNIFIED, "cdc", minutesAgo(40), 3600);
      return resolveTs;
    });

    assertThat(gc.gcSafePoint(UNIFIED)).isEqualTo(minutesAgo(40));
  }

  @Test
  void aRunningTransactionHoldsBothSafePointsOfItsScopeOnly() {
    GcScope keyspace =
        GcScope.of(keyspaces.create("own", Map.of("gc_management_type", "keyspace_level")).getId());

    new RetentionRound(
            clock,
            gc,
            meta,
            targets -> Map.of(keyspace, minutesAgo(20), UNIFIED, targets.get(UNIFIED)))
        .advance(RETENTION, minutesAgo(0));

    assertThat(gc.txnSafePoint(keyspace)).isEqualTo(minutesAgo(20));
    assertThat(gc.gcSafePoint(keyspace)).isEqualTo(minutesAgo(20));
    assertThat(gc.gcSafePoint(UNIFIED)).isEqualTo(minutesAgo(10));
  }

  @Test
  void retentionIsHonoredAcrossClockJumpsAndLeaderChanges() {
    long seed = FirstSeed.get();
    SplittableRandom random = new SplittableRandom(seed);
    NavigableMap<Long, Long> timestampsByNanos = new TreeMap<>();
    RetentionRound round = new RetentionRound(clock, gc, meta, targets -> targets);
    for (int i = 0; i < 1_000; i++) {
      if (random.nextInt(5) == 0) {
        clock.jumpWallMillis(random.nextLong(2_000, Duration.ofDays(30).toMillis()));
      }
      if (random.nextInt(5) == 0) {
        round = new RetentionRound(clock, gc, meta, targets -> targets);
      }
      timestampsByNanos.put(clock.monotonicNanos(), now());
      round.advance(RETENTION, now());
      long oldestRetainedTs =
          timestampsByNanos.ceilingEntry(clock.monotonicNanos() - RETENTION.toNanos()).getValue();
      assertThat(gc.gcSafePoint(UNIFIED))
          .as("seed %d, round %d", seed, i)
          .isLessThanOrEqualTo(oldestRetainedTs);
      clock.advanceMillis(random.nextLong(2_000, 60_000));
    }

    round.advance(RETENTION, now());
    clock.advanceNanos(RETENTION.toNanos());
    round.advance(RETENTION, now());
    assertThat(TimeStamp.physicalMillis(gc.gcSafePoint(UNIFIED)))
        .as("seed %d: GC catches up", seed)
        .isEqualTo(clock.wallMillis() - RETENTION.toMillis());
  }

  private long now() {
    return TimeStamp.compose(clock.wallMillis(), 0);
  }

  @Test
  void barriersServicesAndRunningTransactionsHoldTheSafePoint() {
    gc.setBarrier(GcScope.UNIFIED, "cdc", minutesAgo(40), 3600);
    gc.updateService(GcScope.UNIFIED, "br", 3600, minutesAgo(30));
    advance(resolveTs -> resolveTs);
    assertThat(gc.gcSafePoint(UNIFIED)).isEqualTo(minutesAgo(40));

    gc.deleteBarrier(GcScope.UNIFIED, "cdc");
    advance(resolveTs -> resolveTs);
    assertThat(gc.gcSafePoint(UNIFIED)).isEqualTo(minutesAgo(30));

    gc.updateService(GcScope.UNIFIED, "br", 0, 0);
    advance(resolveTs -> minutesAgo(20));
    assertThat(gc.gcSafePoint(UNIFIED)).isEqualTo(minutesAgo(20));
  }

  @Test
  void anUnreachableRegionHoldsTheSafePoint() {
    assertThatThrownBy(() ->
            advance(resolveTs -> {
              throw new IllegalStateException("no leader");
            }))
        .hasMessage("no leader");
    assertThat(gc.gcSafePoint(UNIFIED)).isZero();

    advance(resolveTs -> resolveTs);
    assertThat(gc.gcSafePoint(UNIFIED)).isEqualTo(minutesAgo(10));
  }

  @Test
  void onlyScopesWithoutTidbAdvance() {
    long keyspace = keyspaces.create("own", Map.of("gc_management_type", "keyspace_level")).getId();
    meta.put("/tidb/server/info/a", "{}");

    advance(resolveTs -> resolveTs);

    assertThat(gc.txnSafePoint(UNIFIED)).isZero();
    assertThat(gc.gcSafePoint(GcScope.of(keyspace))).isEqualTo(minutesAgo(10));
  }

  private void advance(LongUnaryOperator resolveLocks) {
    RetentionRound.LockResolver locks =
        targets -> {
          Map<GcScope, Long> resolved = new HashMap<>(targets);
          resolved.replaceAll((scope, target) -> resolveLocks.applyAsLong(target));
          return resolved;
        };
    new RetentionRound(clock, gc, meta, locks).advance(RETENTION, minutesAgo(0));
  }

  private static long minutesAgo(int minutes) {
    return TimeStamp.compose(NOW_MILLIS - Duration.ofMinutes(minutes).toMillis(), 0);
  }
}
