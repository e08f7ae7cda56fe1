package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RepairDetectorTest {
  @Test
  void heartbeatResponsesFlagRepairsInProgress(@TempDir Path directory) {
    try (PdHarness pd = new PdHarness(directory)) {
      pd.bootstrap(4);
      Peer learner = Peer.newBuilder().setId(900).setStoreId(4).setRole(PeerRole.Learner).build();
      Region region = PdHarness.region(2, "", "", 2, 1, 2, 3).toBuilder().addPeers(learner).build();
      pd.report(PdHarness.healthy(region).addPendingPeers(learner).build());
      await().until(() -> pd.get("/pd/api/v1/region/id/2").has("pending_peers"));
      assertThat(isRepairing(pd, List.of())).as("a move").isFalse();

      await("a corrupt voter").until(() -> isRepairing(pd, List.of(2L)));
      await().until(() -> !isRepairing(pd, List.of()));

      pd.post("/pd/api/v1/config", "{\"max-replicas\": 5}");
      await("three voters of five").until(() -> isRepairing(pd, List.of()));

      pd.report(PdHarness.healthy(region).build());
      await("nothing to copy").until(() -> !isRepairing(pd, List.of()));
    }
  }

  /** Sends every store's heartbeat, and returns the flag in the last response. */
  private static boolean isRepairing(PdHarness pd, List<Long> corruptOnStore3) {
    boolean repairing = false;
    for (long store = 1; store <= 4; store++) {
      StoreStats.Builder stats =
          StoreStats.newBuilder()
              .setStoreId(store)
              .addAllDamagedRegionsId(store == 3 ? corruptOnStore3 : List.of());
      repairing =
          pd.stub()
              .storeHeartbeat(
                  StoreHeartbeatRequest.newBuilder().setHeader(pd.header()).setStats(stats).build())
              .getRepairing();
    }
    return repairing;
  }
}
