package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.proto.replicationmodepb.DRAutoSync;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import io.rutile.proto.replicationmodepb.RegionReplicationState;
import io.rutile.proto.replicationmodepb.RegionReplicationStatus;
import io.rutile.proto.replicationmodepb.ReplicationMode;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import io.rutile.region.Applied;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests DR auto-sync on three stores, with the last store in a second data center. The test acts as
 * PD.
 */
class DrAutoSyncTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int WEST = 2;
  @TempDir Path directory;

  /**
   * Returns a cluster whose region has replicas in both data centers and its leader on the first
   * store.
   */
  private SimCluster cluster(long seed, RaftstoreConfig config) {
    SimCluster cluster = new SimCluster(seed, 3, config, directory);
    for (int i = 0; i < 3; i++) {
      cluster.pd().setLabel(cluster.storeId(i), "zone", i == WEST ? "west" : "east");
    }
    new SimClient(cluster).put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    transferLeaderTo(cluster, 0);
    return cluster;
  }

  private SimCluster cluster(long seed) {
    return cluster(seed, RaftstoreConfig.defaults());
  }

  private static void transferLeaderTo(SimCluster cluster, int index) {
    long store = cluster.storeId(index);
    assertThat(
            cluster.runUntil(
                () -> {
                  var location = ReplicationTest.locate(cluster, "a");
                  if (location.getLeader().getStoreId() == store) {
                    return true;
                  }
                  Peer target =
                      location.getRegion().getPeersList().stream()
                          .filter(peer -> peer.getStoreId() == store)
                          .findFirst()
                          .orElseThrow();
                  cluster
                      .pd()
                      .sendOperator(
                          location.getRegion().getId(),
                          RegionHeartbeatResponse.newBuilder()
                              .setTransferLeader(TransferLeader.newBuilder().setPeer(target)));
                  cluster.runNanos(SECOND);
                  return false;
                },
                120 * SECOND))
        .isTrue();
  }

  /** Sends a DR state to all stores, and waits until they report it. */
  private static void enterState(
      SimCluster cluster, DRAutoSyncState state, long id, int... available) {
    DRAutoSync.Builder sync =
        DRAutoSync.newBuilder().setLabelKey("zone").setState(state).setStateId(id);
    for (int index : available) {
      sync.addAvailableStores(cluster.storeId(index));
    }
    cluster
        .pd()
        .setReplication(
            ReplicationStatus.newBuilder()
                .setMode(ReplicationMode.DR_AUTO_SYNC)
                .setDrAutoSync(sync)
                .build());
    assertThat(
            cluster.runUntil(
                () -> {
                  for (int i = 0; i < 3; i++) {
                    StoreDRAutoSyncStatus reported =
                        cluster.pd().replicationState(cluster.storeId(i));
                    if (reported == null
                        || reported.getStateId() != id
                        || reported.getState() != state) {
                      return false;
                    }
                  }
                  return true;
                },
                60 * SECOND))
        .as("all stores follow %s", state)
        .isTrue();
  }

  private static void awaitIntegrity(SimCluster cluster, long id) {
    assertThat(
            cluster.runUntil(
                () -> {
                  RegionReplicationStatus status =
                      ReplicationTest.locate(cluster, "a").getReplicationStatus();
                  return status.getStateId() == id
                      && status.getState() == RegionReplicationState.INTEGRITY_OVER_LABEL;
                },
                60 * SECOND))
        .as("the region reports integrity over both data centers")
        .isTrue();
  }

  private static void cutWest(SimCluster cluster) {
    for (int i = 0; i < WEST; i++) {
      cluster.network().cutBoth(cluster.storeId(i), cluster.storeId(WEST));
    }
  }

  /**
   * Starts a write, and asserts that it does not commit while the second data center is
   * unreachable.
   */
  private static CompletableFuture<Applied> assertWriteWaitsForWest(
      SimCluster cluster, String value) {
    CompletableFuture<Applied> put = new SimClient(cluster).tryPut("a", value);
    assertThat(cluster.runUntil(put::isDone, 5 * SECOND)).as("a majority is enough").isFalse();
    return put;
  }

  @Test
  void commitsNeedBothDataCentersUntilTheStateIsAsync() {
    try (SimCluster cluster = cluster(31)) {
      enterState(cluster, DRAutoSyncState.SYNC, 11);
      awaitIntegrity(cluster, 11);
      cutWest(cluster);
      CompletableFuture<Applied> put = assertWriteWaitsForWest(cluster, "2");
      enterState(cluster, DRAutoSyncState.ASYNC_WAIT, 12, 0, 1);
      assertWriteWaitsForWest(cluster, "3");
      enterState(cluster, DRAutoSyncState.ASYNC, 13, 0, 1);
      assertThat(cluster.runUntil(put::isDone, 5 * SECOND)).isTrue();
      SimClient client = new SimClient(cluster);
      client.put("a", "4");
      cluster.network().heal();
      client.put("a", "5");
      cluster.runNanos(65 * SECOND); // includes a region heartbeat

      assertThat(ReplicationTest.dump(cluster, WEST))
          .as("the second data center receives nothing")
          .containsValue("1");
      assertThat(ReplicationTest.locate(cluster, "a").getReplicationStatus().getState())
          .isEqualTo(RegionReplicationState.SIMPLE_MAJORITY);

      enterState(cluster, DRAutoSyncState.SYNC_RECOVER, 14);
      awaitIntegrity(cluster, 14);
      cutWest(cluster);
      put = assertWriteWaitsForWest(cluster, "6");
      cluster.network().heal();
      assertThat(cluster.runUntil(put::isDone, 20 * SECOND)).isTrue();
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  @Test
  void nextLeaderAlsoNeedsBothDataCentersAfterIntegrityIsReported() {
    try (SimCluster cluster = cluster(32)) {
      enterState(cluster, DRAutoSyncState.SYNC_RECOVER, 11);
      awaitIntegrity(cluster, 11);
      cutWest(cluster);
      transferLeaderTo(cluster, 1);
      assertWriteWaitsForWest(cluster, "2");
    }
  }

  @Test
  void aNewLeaderDoesNotWaitForASnapshot() {
    RaftstoreConfig shortLog =
        RaftstoreConfig.defaults()
            .with("raftstore.raft-log-gc-threshold", 10)
            .with("raftstore.raft-log-gc-count-limit", 10);
    try (SimCluster cluster = cluster(33, shortLog)) {
      SimClient client = new SimClient(cluster);
      enterState(cluster, DRAutoSyncState.ASYNC, 11, 0, 1);
      for (int i = 0; i < 50; i++) {
        client.put("a", "value-" + i);
      }
      cluster.runNanos(60 * SECOND);
      cluster.network().corruptSnapshots(true);
      enterState(cluster, DRAutoSyncState.SYNC_RECOVER, 12);
      transferLeaderTo(cluster, 1);
      client.put("a", "last");
      cluster.network().corruptSnapshots(false);
      awaitIntegrity(cluster, 12);
      ReplicationTest.awaitEqualReplicas(cluster);
    }
  }

  @Test
  void theSecondDataCenterHasAllAcknowledgedWrites() {
    try (SimCluster cluster = cluster(34)) {
      SimClient client = new SimClient(cluster);
      enterState(cluster, DRAutoSyncState.SYNC, 11);
      for (int i = 0; i < 20; i++) {
        client.put("key-" + i, "value-" + i);
      }
      cluster.crash(0);
      cluster.crash(1);
      Region region = ReplicationTest.locate(cluster, "a").getRegion();
      cluster.runNanos(60 * SECOND);
      UnsafeRecoveryTest.runPlan(cluster, WEST, RecoveryPlan.newBuilder());
      UnsafeRecoveryTest.runPlan(
          cluster, WEST, UnsafeRecoveryTest.forceLeaderPlan(cluster, region.getId(), 0, 1));
      UnsafeRecoveryTest.runPlan(
          cluster, WEST, UnsafeRecoveryTest.demotePlan(cluster, region, 0, 1));
      client.put("a", "alone");
      for (int i = 0; i < 20; i++) {
        assertThat(client.get("key-" + i)).isEqualTo("value-" + i);
      }
    }
  }
}
