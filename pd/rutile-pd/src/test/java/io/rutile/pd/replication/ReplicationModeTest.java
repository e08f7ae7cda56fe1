package io.rutile.pd.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.config.ReadableDuration;
import io.rutile.pd.config.DrAutoSyncConfig;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.config.ReplicationModeConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import io.rutile.proto.replicationmodepb.RegionReplicationState;
import io.rutile.proto.replicationmodepb.RegionReplicationStatus;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests DR auto-sync between two data centers: east with stores 1 and 2, and west with store 3. */
class ReplicationModeTest {
  private static final DrAutoSyncConfig DR =
      new DrAutoSyncConfig(
          "dc",
          "east",
          "west",
          2,
          1,
          new ReadableDuration(Duration.ofMinutes(1)),
          new ReadableDuration(Duration.ofMinutes(5)),
          true);
  private static final ReplicationModeConfig DR_AUTO_SYNC =
      new ReplicationModeConfig("dr-auto-sync", DR);

  private final ManualClock clock = new ManualClock(1_700_000_000_000L);
  private final long[] lastHeartbeatNanos = {0, 0, 0, 0};
  private final StoreStats.Builder[] stats =
      Stream.generate(StoreStats::newBuilder).limit(4).toArray(StoreStats.Builder[]::new);
  private List<Long> voters = List.of(1L, 2L, 3L);
  private RegionImage regions = RegionImage.EMPTY;
  private long lastId = 100;
  private byte @Nullable [] saved;
  private ReplicationMode mode = open(DR_AUTO_SYNC);

  private ReplicationMode open(ReplicationModeConfig config) {
    return new ReplicationMode(
        clock,
        new ReplicationMode.Storage() {
          @Override
          public byte @Nullable [] load() {
            return saved;
          }

          @Override
          public void save(byte[] state) {
            saved = state;
          }
        },
        () -> ++lastId,
        config);
  }

  private static Store store(long id) {
    return Store.newBuilder()
        .setId(id)
        .addLabels(StoreLabel.newBuilder().setKey("dc").setValue(id < 3 ? "east" : "west"))
        .build();
  }

  /** Advances time, with heartbeats only from the given stores, and then ticks the mode. */
  private void advance(long seconds, long... alive) {
    clock.advanceNanos(seconds * 1_000_000_000L);
    for (long id : alive) {
      lastHeartbeatNanos[(int) id] = clock.monotonicNanos();
    }
    LongTree<StoreInfo> stores = LongTree.empty();
    for (long id = 1; id <= 3; id++) {
      StoreInfo store =
          StoreInfo.of(store(id), lastHeartbeatNanos[(int) id], clock.monotonicNanos());
      stores =
          stores.put(
              id, store.withHeartbeat(stats[(int) id].build(), 0, lastHeartbeatNanos[(int) id]));
    }
    mode.tick(new ClusterImage(PdConfig.DEFAULT, stores, regions, clock.monotonicNanos()));
  }

  private DRAutoSyncState state() {
    return mode.status().getDrAutoSync().getState();
  }

  private long stateId() {
    return mode.status().getDrAutoSync().getStateId();
  }

  private void storesAcknowledge(long... stores) {
    for (long id : stores) {
      mode.onStoreStatus(
          id, StoreDRAutoSyncStatus.newBuilder().setState(state()).setStateId(stateId()).build());
    }
  }

  private void moveToSync() {
    report(7, "", "", stateId());
    storesAcknowledge(1, 2, 3);
    advance(61, 1, 2, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC);
  }

  private void moveToAsync() {
    moveToSync();
    advance(61, 1, 2);
    storesAcknowledge(1, 2);
    advance(1, 1, 2);
  }

  private void report(long id, String start, String end, long stateId) {
    Region meta =
        Region.newBuilder()
            .setId(id)
            .setStartKey(ByteString.copyFromUtf8(start))
            .setEndKey(ByteString.copyFromUtf8(end))
            .addAllPeers(
                voters.stream()
                    .map(storeId ->
                        Peer.newBuilder().setId(10 * id + storeId).setStoreId(storeId).build())
                    .toList())
            .build();
    regions =
        regions.put(
            new RegionInfo(
                meta,
                meta.getPeers(0),
                1,
                List.of(),
                List.of(),
                RegionFlow.NONE,
                RegionReplicationStatus.newBuilder()
                    .setState(RegionReplicationState.INTEGRITY_OVER_LABEL)
                    .setStateId(stateId)
                    .build()));
  }

  @Test
  void goesAsyncOnlyWhenTheSurvivorsAcknowledge() {
    moveToSync();
    advance(61, 1, 2);
    assertThat(state()).isEqualTo(DRAutoSyncState.ASYNC_WAIT);
    assertThat(mode.status().getDrAutoSync().getAvailableStoresList()).containsExactly(1L, 2L);
    assertThat(mode.isSplitPaused()).isTrue();
    storesAcknowledge(1);
    advance(1, 1, 2);
    assertThat(state())
        .as("store 2 may still wait for the west")
        .isEqualTo(DRAutoSyncState.ASYNC_WAIT);
    long waitId = stateId();
    storesAcknowledge(2);
    advance(1, 1, 2);
    assertThat(state()).isEqualTo(DRAutoSyncState.ASYNC);
    assertThat(stateId()).isGreaterThan(waitId);
  }

  @Test
  void asyncWaitReturnsDirectlyToSync() {
    moveToSync();
    advance(61, 1, 2);
    advance(1, 1, 2, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC);
    assertThat(mode.isSplitPaused()).isFalse();
  }

  @Test
  void returnsToSyncOnlyAfterEveryRegionHasCaughtUp() {
    moveToAsync();
    advance(10, 1, 2, 3);
    assertThat(state()).as("not before wait-recover-timeout").isEqualTo(DRAutoSyncState.ASYNC);
    advance(300, 1, 2, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC_RECOVER);
    advance(1, 1, 2, 3);
    assertThat(state())
        .as("region 7 had caught up under an older id")
        .isEqualTo(DRAutoSyncState.SYNC_RECOVER);
    report(7, "", "m", stateId());
    report(8, "m", "", 1);
    advance(1, 1, 2, 3);
    assertThat(mode.show().toString())
        .as("a leader on a store that does not know the state would commit without the west")
        .contains("synced_regions=0");
    storesAcknowledge(1, 2, 3);
    advance(1, 1, 2, 3);
    assertThat(state()).as("region 8 has not caught up").isEqualTo(DRAutoSyncState.SYNC_RECOVER);
    assertThat(mode.show().get("dr-auto-sync"))
        .isInstanceOfSatisfying(
            Map.class,
            dr ->
                assertThat(dr.toString())
                    .contains("state=sync_recover", "acid_consistent=false")
                    .contains("total_regions=2", "synced_regions=1"));
    report(8, "m", "", stateId());
    advance(1, 1, 2, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC);
  }

  @Test
  void aRebuildingStoreIsDown() {
    moveToSync();
    stats[3].setIsBusy(true).addDamagedRegionsId(7);
    advance(1, 1, 2, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.ASYNC_WAIT);
    storesAcknowledge(1, 2);
    advance(1, 1, 2, 3);
    advance(400, 1, 2, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.ASYNC);
  }

  @Test
  void leavesSyncWhileASiteHasNoIntactVoter() {
    moveToSync();
    stats[1].addDamagedRegionsId(7);
    advance(1, 1, 2, 3);
    assertThat(state()).as("store 2 has an intact copy").isEqualTo(DRAutoSyncState.SYNC);

    mode = open(DR_AUTO_SYNC);
    stats[3].addDamagedRegionsId(7);
    advance(1, 1, 2, 3);
    assertThat(state()).as("even on a new leader").isEqualTo(DRAutoSyncState.SYNC_RECOVER);
    storesAcknowledge(1, 2, 3);
    report(7, "", "", stateId());
    advance(61, 1, 2, 3);
    assertThat(state()).as("still corrupt").isEqualTo(DRAutoSyncState.SYNC_RECOVER);

    stats[3].clear();
    voters = List.of(1L, 2L);
    report(7, "", "", stateId());
    advance(1, 1, 2, 3);
    assertThat(state()).as("removed").isEqualTo(DRAutoSyncState.SYNC_RECOVER);

    voters = List.of(1L, 2L, 3L);
    report(7, "", "", stateId());
    advance(1, 1, 2, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC);
  }

  @Test
  void downVoterDoesNotCountAsIntactCopyOfItsSite() {
    moveToSync();
    advance(61, 1, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC);
    stats[1].addDamagedRegionsId(7);
    advance(1, 1, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC_RECOVER);
  }

  @Test
  void aFailureDuringRecoveryReturnsToAsync() {
    moveToAsync();
    advance(310, 1, 2, 3);
    advance(61, 1, 2);
    assertThat(state()).isEqualTo(DRAutoSyncState.ASYNC);
  }

  @Test
  void staysInSyncWhenMajorityIsLost() {
    moveToSync();
    advance(61, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC);
  }

  @Test
  void waitsForTheStoresAfterAStart() {
    moveToAsync();
    long id = stateId();
    mode = open(DR_AUTO_SYNC);
    assertThat(state()).isEqualTo(DRAutoSyncState.ASYNC);
    assertThat(stateId()).isEqualTo(id);
    advance(30, 1, 2, 3);
    advance(400, 1, 2, 3);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC_RECOVER);
    mode = open(DR_AUTO_SYNC);
    advance(59);
    assertThat(state()).as("no store has reported yet").isEqualTo(DRAutoSyncState.SYNC_RECOVER);
  }

  @Test
  void isConsistentOnlyOnceEveryRegionHasCaughtUp() {
    advance(61, 1, 2, 3);
    assertThat(state()).as("no region is known").isEqualTo(DRAutoSyncState.SYNC_RECOVER);
    assertThat(mode.show().toString()).contains("acid_consistent=false");
    assertThat(new String(saved, StandardCharsets.UTF_8))
        .isEqualTo(
            "{\"state\":\"sync_recover\",\"state_id\":101,\"recover_start\":\"2023-11-14T22:13:20Z\"}");
    moveToSync();
    assertThat(mode.show().toString()).contains("acid_consistent=true");
    moveToAsync();
    assertThat(mode.show().toString()).contains("acid_consistent=false");
  }

  @Test
  void enablingDrAutoSyncStartsInSyncRecover() {
    saved = null;
    mode = open(ReplicationModeConfig.DEFAULT);
    assertThat(mode.status().hasDrAutoSync()).isFalse();
    assertThat(mode.show()).containsEntry("mode", "majority");
    mode.onConfigChange(DR_AUTO_SYNC);
    assertThat(state()).isEqualTo(DRAutoSyncState.SYNC_RECOVER);
    mode.onConfigChange(ReplicationModeConfig.DEFAULT);
    assertThat(mode.isSplitPaused()).isFalse();
  }
}
