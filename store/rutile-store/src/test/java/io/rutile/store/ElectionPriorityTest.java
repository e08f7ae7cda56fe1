package io.rutile.store;

import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.ReplicationTest.replicate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Election priorities, with two stores near their clients and one far away. */
class ElectionPriorityTest {
  private static final long SECOND = SimClient.SECOND;

  /** The remote store. Its peer is the oldest, so it campaigns first when a leader is lost. */
  private static final int FAR = 0;

  private static final int ROUNDS = 4;

  @TempDir Path directory;

  @Test
  void highPriorityPeersWinElectionsButTransfersOverrideThem() {
    RaftstoreConfig far = RaftstoreConfig.defaults();
    RaftstoreConfig near = far.with("raftstore.raft-election-priority", 1);
    try (SimCluster cluster = new SimCluster(53, 3, near, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "0");
      replicate(cluster, "a");
      cluster.stop(FAR);
      cluster.configure(FAR, far);
      cluster.start(FAR);
      for (int round = 1; round <= ROUNDS; round++) {
        int stoppedStore = leader(cluster);
        stopAndReportUnreachable(cluster, stoppedStore);
        client.put("a", "" + round);
        assertThat(leader(cluster)).as("round %d", round).isNotEqualTo(FAR);
        cluster.start(stoppedStore);
        cluster.runNanos(30 * SECOND);
      }

      transfer(cluster, FAR);
      assertThat(cluster.runUntil(() -> leader(cluster) == FAR, 60 * SECOND)).isTrue();
      assertThat(client.get("a")).isEqualTo("" + ROUNDS);
    }
  }

  /** Stops a store, and reports it to the others as unreachable. */
  private static void stopAndReportUnreachable(SimCluster cluster, int stoppedStore) {
    cluster.stop(stoppedStore);
    for (int other = 0; other < cluster.size(); other++) {
      if (other != stoppedStore) {
        cluster.store(other).onStoreUnreachable(cluster.storeId(stoppedStore));
      }
    }
  }

  private static int leader(SimCluster cluster) {
    return cluster.indexOf(locate(cluster, "a").getLeader().getStoreId());
  }

  private static void transfer(SimCluster cluster, int target) {
    RegionHeartbeatRequest location = locate(cluster, "a");
    Peer peer =
        location.getRegion().getPeersList().stream()
            .filter(p -> p.getStoreId() == cluster.storeId(target))
            .findFirst()
            .orElseThrow();
    ReplicationTest.transferLeader(cluster, location.getRegion().getId(), peer);
  }
}
