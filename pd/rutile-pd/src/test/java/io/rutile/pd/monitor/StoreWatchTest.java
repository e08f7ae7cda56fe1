package io.rutile.pd.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.dashboard.DashboardJson;
import io.rutile.dashboard.Vitals;
import io.rutile.dashboard.Vitals.Disk;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.monitor.Fetcher.Reply;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.StoreStats;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Watches a store with the default heartbeat interval of ten seconds, which is 20 ticks. */
class StoreWatchTest {
  private static final long ID = 4;
  private static final int HEARTBEAT_TICKS = 20;
  private static final int TICKS_PER_MINUTE = 120;
  private static final Supplier<CompletableFuture<Reply>> FROZEN = CompletableFuture::new;
  private static final Supplier<CompletableFuture<Reply>> REFUSED =
      () -> CompletableFuture.failedFuture(new ConnectException());

  private StoreInfo store = StoreInfo.of(Store.newBuilder().setId(ID).build(), 0, 0);
  private Supplier<CompletableFuture<Reply>> statusPort = () -> vitals(ID, Disk.OK);
  private final StoreWatch watch =
      new StoreWatch(store, _ -> statusPort.get(), "http://store", true);
  private boolean sendsHeartbeats = true;
  private long ticks;

  private static CompletableFuture<Reply> vitals(long id, Disk disk) {
    Vitals vitals = new Vitals(id, disk, 0, 0, List.of(), 0, List.of(), null, null);
    return CompletableFuture.completedFuture(new Reply(200, DashboardJson.write(vitals)));
  }

  /** Runs {@code count} ticks, and returns every condition that the store was in. */
  private Set<StoreCondition> run(int count) {
    Set<StoreCondition> seen = EnumSet.noneOf(StoreCondition.class);
    for (int i = 0; i < count; i++) {
      if (ticks++ % HEARTBEAT_TICKS == 0 && sendsHeartbeats) {
        store = store.withHeartbeat(StoreStats.newBuilder().setStoreId(ID).build(), 0, ticks);
      }
      watch.tick(store);
      seen.add(condition());
    }
    return seen;
  }

  private StoreCondition condition() {
    return watch.condition(true);
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 21, 22, 23, 39})
  void aFrozenStoreIsDownWithinThreeAndAHalfSeconds(int healthyTicks) {
    assertThat(run(healthyTicks)).containsExactly(StoreCondition.UP);
    statusPort = FROZEN;
    sendsHeartbeats = false;
    run(7);
    assertThat(condition()).isEqualTo(StoreCondition.DOWN);
  }

  @Test
  void corruptionIsShownWhileItLastsAndForADayAfter() {
    Vitals corrupt =
        new Vitals(ID, Disk.OK, 0, 0, List.of(), 0, List.of("bad block in 7.sst"), null, null);
    statusPort =
        () -> CompletableFuture.completedFuture(new Reply(200, DashboardJson.write(corrupt)));
    run(4);
    assertThat(watch.corruption().state()).isEqualTo(CorruptionWatch.State.REPAIRING);
    run(5 * TICKS_PER_MINUTE);
    assertThat(watch.corruption().state()).isEqualTo(CorruptionWatch.State.STUCK);

    statusPort = () -> vitals(ID, Disk.OK);
    run(4);
    assertThat(watch.corruption().state()).isEqualTo(CorruptionWatch.State.REPAIRED);
    assertThat(watch.corruption().causes()).containsExactly("bad block in 7.sst");
    for (int tick = 0; tick < 24 * 60 * TICKS_PER_MINUTE; tick++) {
      watch.corruption().tick(0, List.of());
    }
    assertThat(watch.corruption().state()).isEqualTo(CorruptionWatch.State.NONE);
  }

  @Test
  void aStalledDiskDoesNotHideCorruption() {
    statusPort = () -> vitals(ID, Disk.STALLED);
    run(4);
    watch.corruption().tick(1, List.of("bad block in 7.sst"));
    var image = new ClusterImage(PdConfig.DEFAULT, LongTree.empty(), RegionImage.EMPTY, 1);
    assertThat(StoreFindings.of(watch, StoreCondition.DISK_STALLED, image))
        .extracting(Finding::kind)
        .hasSize(2)
        .contains(Finding.Kind.DATA_CORRUPT);
  }

  @Test
  void aLongRepairIsNotStuckWhileCorruptReplicasDecrease() {
    for (int tick = 0; tick < 20 * TICKS_PER_MINUTE; tick++) {
      watch.corruption().tick(100 - tick / TICKS_PER_MINUTE, List.of());
    }
    assertThat(watch.corruption().state()).isEqualTo(CorruptionWatch.State.REPAIRING);
  }

  @Test
  void vitalsOfAnEarlierReleaseAreRead() {
    String json =
        """
        {"store_id":4,"slow_write_millis":0,"disk_stall_millis":0,"leaderless_regions":[],"log_lag_limit_millis":0}\
        """;
    assertThat(DashboardJson.read(json.getBytes(StandardCharsets.UTF_8), Vitals.class))
        .hasValueSatisfying(read -> assertThat(read.corruption()).isEmpty());
  }

  @Test
  void aKilledStoreIsDownThenStartingThenUp() {
    run(10);
    statusPort = REFUSED;
    sendsHeartbeats = false;
    run(TICKS_PER_MINUTE);
    assertThat(condition()).isEqualTo(StoreCondition.DOWN);
    assertThat(watch.probeFailure()).singleElement().asString().endsWith("cannot connect");

    statusPort = () -> vitals(0, Disk.OK);
    run(2);
    assertThat(condition()).isEqualTo(StoreCondition.STARTING);
    statusPort = () -> vitals(ID, Disk.OK);
    run(2);
    assertThat(condition()).isEqualTo(StoreCondition.UP);
    assertThat(watch.lacksHeartbeats()).as("no heartbeat is due yet").isFalse();
    run(TICKS_PER_MINUTE);
    assertThat(watch.lacksHeartbeats()).isTrue();
  }

  @Test
  void theFirstStartIsNotAnOutage() {
    statusPort = () -> vitals(0, Disk.OK);
    sendsHeartbeats = false;
    assertThat(run(TICKS_PER_MINUTE)).containsExactly(StoreCondition.UNKNOWN);
  }

  @Test
  void startingStoreCountsAsLostOnlyIfItIsNotNew() {
    // PD sets the last heartbeat when a store registers.
    StoreInfo registered =
        StoreInfo.of(Store.newBuilder().setId(ID).setLastHeartbeat(1).build(), 0, 0);
    for (boolean isNew : List.of(true, false)) {
      StoreWatch starting =
          new StoreWatch(registered, _ -> vitals(0, Disk.OK), "http://store", isNew);
      starting.tick(registered);
      starting.tick(registered);
      assertThat(starting.condition(true).isLost()).isEqualTo(!isNew);
    }
  }

  @Test
  void aBusyStoreThatTakesTwoSecondsToRespondIsUp() {
    for (int round = 0; round < 20; round++) {
      CompletableFuture<Reply> delayedReply = new CompletableFuture<>();
      statusPort = () -> delayedReply;
      assertThat(run(4)).containsExactly(StoreCondition.UP);
      delayedReply.complete(vitals(ID, Disk.OK).join());
      assertThat(run(1)).containsExactly(StoreCondition.UP);
    }
  }

  @Test
  void blockedStatusPortFallsBackToHeartbeats() {
    statusPort = REFUSED;
    assertThat(run(TICKS_PER_MINUTE)).containsExactly(StoreCondition.UP);
    assertThat(watch.isStatusPortBlocked()).isTrue();

    sendsHeartbeats = false;
    run(2 * HEARTBEAT_TICKS);
    assertThat(condition()).isEqualTo(StoreCondition.DOWN);
  }

  @Test
  void heartbeatKeepsStoreUpDespiteUnansweredProbes() {
    run(10);
    statusPort = FROZEN;
    run(HEARTBEAT_TICKS);
    assertThat(run(TICKS_PER_MINUTE)).containsExactly(StoreCondition.UP);
  }

  @Test
  void probeReplyWithAnotherStoreIdIsIgnored() {
    statusPort = () -> vitals(ID + 1, Disk.OK);
    sendsHeartbeats = false;
    assertThat(run(6)).containsExactly(StoreCondition.UNKNOWN, StoreCondition.DOWN);
  }

  @ParameterizedTest
  @ValueSource(longs = {-7_200, -20, 0, 7_200})
  void largeClockSkewRaisesFinding(long aheadSeconds) {
    long nowSeconds = 1_700_000_000;
    StoreStats.Builder stats = StoreStats.newBuilder().setStoreId(ID);
    stats.setCapacity(1L << 40).setAvailable(1L << 40);
    stats.getIntervalBuilder().setEndTimestamp(nowSeconds + aheadSeconds);
    watch.tick(store.withHeartbeat(stats.build(), nowSeconds * 1_000_000_000, 1));
    var image = new ClusterImage(PdConfig.DEFAULT, LongTree.empty(), RegionImage.EMPTY, 1);

    assertThat(StoreFindings.of(watch, StoreCondition.UP, image))
        .filteredOn(finding -> finding.kind() == Finding.Kind.CLOCK_SKEW)
        .hasSize(Math.abs(aheadSeconds) > 60 ? 1 : 0);
  }

  @Test
  void aStoreWithoutVitalsIsUp() {
    statusPort = () -> CompletableFuture.completedFuture(new Reply(404, new byte[0]));
    assertThat(run(TICKS_PER_MINUTE)).containsExactly(StoreCondition.UP);
    assertThat(watch.isStatusPortBlocked()).isFalse();
  }

  @Test
  void conditionFollowsDiskStateInVitals() {
    run(10);
    statusPort = () -> vitals(ID, Disk.SLOW);
    run(4);
    assertThat(condition()).isEqualTo(StoreCondition.DISK_SLOW);
    statusPort = () -> vitals(ID, Disk.STALLED);
    run(4);
    assertThat(condition()).isEqualTo(StoreCondition.DISK_STALLED);
    statusPort = () -> vitals(ID, Disk.OK);
    run(4);
    assertThat(condition()).isEqualTo(StoreCondition.UP);
  }

  @Test
  void vitalsWithoutDiskStateAreStillRead() {
    String json =
        new String(vitals(ID, Disk.OK).join().body(), UTF_8).replaceFirst("\"disk\":\"\\w+\",", "");
    statusPort = () -> CompletableFuture.completedFuture(new Reply(200, json.getBytes(UTF_8)));
    run(10);
    assertThat(watch.vitals().orElseThrow().disk()).isNull();
    assertThat(condition()).isEqualTo(StoreCondition.UP);
  }
}
