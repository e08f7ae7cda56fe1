package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Covers the time from adding a learner until it has the region's data. */
class NewPeerTest {
  @TempDir Path directory;

  private static RegionHeartbeatRequest locate(SimCluster cluster) {
    return ReplicationTest.locate(cluster, "a");
  }

  private static int leader(SimCluster cluster) {
    return cluster.indexOf(locate(cluster).getLeader().getStoreId());
  }

  private static void addLearner(SimCluster cluster) {
    Peer learner =
        Peer.newBuilder()
            .setId(cluster.pd().allocId())
            .setStoreId(cluster.storeId(1 - leader(cluster)))
            .setRole(PeerRole.Learner)
            .build();
    ReplicationTest.changePeer(
        cluster, locate(cluster).getRegion().getId(), ConfChangeType.AddLearnerNode, learner);
    assertThat(
            cluster.runUntil(() -> locate(cluster).getPendingPeersCount() == 1, SimClient.SECOND))
        .isTrue();
  }

  @Test
  void aLearnerGetsItsSnapshotWithoutWaitingForATick() {
    try (SimCluster cluster = new SimCluster(5, 2, RaftstoreConfig.defaults(), directory)) {
      new SimClient(cluster).put("a", "1");
      addLearner(cluster);
      assertThat(
              cluster.runUntil(
                  () -> locate(cluster).getPendingPeersCount() == 0, SimClient.SECOND / 2))
          .isTrue();
    }
  }

  /**
   * If the learner were not pending, PD would promote it, and the new region would have no quorum.
   */
  @Test
  void aLearnerIsPendingInTheFirstHeartbeatOfASplitRegion() {
    try (SimCluster cluster = new SimCluster(5, 2, RaftstoreConfig.defaults(), directory)) {
      new SimClient(cluster).put("a", "1");
      cluster.pause(1 - leader(cluster));
      addLearner(cluster);
      var parent = locate(cluster).getRegion();
      cluster
          .store(leader(cluster))
          .splitRegion(parent.getId(), parent.getRegionEpoch(), List.of(SimClient.bytes("m")));
      assertThat(
              cluster.runUntil(
                  () -> locate(cluster).getRegion().getId() != parent.getId(), SimClient.SECOND))
          .isTrue();
      assertThat(locate(cluster).getPendingPeersCount()).isEqualTo(1);
    }
  }
}
