package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.snapshot.SnapshotThrottle;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks which snapshots are delayed when the leader's store is busy with rate-limited replica
 * moves.
 */
class PacedMovesTest {
  private static final long BUDGET = 8 << 20;

  private SimCluster cluster;
  private SnapshotThrottle pace;

  @BeforeEach
  void startWithTwoVoters(@TempDir Path directory) {
    cluster = new SimCluster(5, 4, RaftstoreConfig.defaults(), directory);
    new SimClient(cluster).put("a", "1");
    pace = cluster.store(0).snapshotThrottle();
    addVoter(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private RegionHeartbeatRequest heartbeat() {
    return ReplicationTest.locate(cluster, "a");
  }

  private void addPeer(int store, ConfChangeType change, PeerRole role) {
    int before = heartbeat().getRegion().getPeersCount();
    Peer peer =
        Peer.newBuilder()
            .setId(cluster.pd().allocId())
            .setStoreId(cluster.storeId(store))
            .setRole(role)
            .build();
    ReplicationTest.changePeer(cluster, heartbeat().getRegion().getId(), change, peer);
    assertThat(
            cluster.runUntil(
                () -> heartbeat().getRegion().getPeersCount() > before, 5 * SimClient.SECOND))
        .isTrue();
  }

  private void addVoter(int store) {
    addPeer(store, ConfChangeType.AddNode, PeerRole.Voter);
    assertThat(catchesUpWithin(store, 5)).isTrue();
    cluster.runNanos(40 * SimClient.SECOND);
  }

  private void addLearnerBehindOtherMoves() {
    pace.setBudget(BUDGET);
    assertThat(pace.budget()).isEqualTo(BUDGET);
    LongStream.range(1000, 1004).forEach(pace::renewSlot);
    cluster.runNanos(SimClient.SECOND);
    addPeer(3, ConfChangeType.AddLearnerNode, PeerRole.Learner);
  }

  private boolean catchesUpWithin(int store, int seconds) {
    return cluster.runUntil(
        () ->
            heartbeat().getPendingPeersList().stream()
                .noneMatch(peer -> peer.getStoreId() == cluster.storeId(store)),
        seconds * SimClient.SECOND);
  }

  @Test
  void aMoveWaitsForASlotAndKeepsTheBudget() {
    addVoter(2);
    addLearnerBehindOtherMoves();

    assertThat(catchesUpWithin(3, 7)).isFalse();
    assertThat(catchesUpWithin(3, 8)).as("after the other slots have expired").isTrue();
    assertThat(pace.budget()).isEqualTo(BUDGET);
  }

  @Test
  void replacingADeadVoterDisablesPacing() {
    addVoter(2);
    cluster.crash(2);
    cluster.runNanos(5 * SimClient.SECOND);
    addLearnerBehindOtherMoves();

    assertThat(catchesUpWithin(3, 3)).isTrue();
    assertThat(pace.budget()).isZero();
  }

  @Test
  void addingAMissingReplicaDisablesPacing() {
    addLearnerBehindOtherMoves();

    assertThat(catchesUpWithin(3, 3)).isTrue();
    assertThat(pace.budget()).isZero();
  }
}
