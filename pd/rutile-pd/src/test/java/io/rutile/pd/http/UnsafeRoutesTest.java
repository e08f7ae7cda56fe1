package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.PdHarness;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.AskBatchSplitRequest;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.proto.pdpb.StoreStats;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an unsafe recovery that is started over HTTP and driven by a store's heartbeats. */
class UnsafeRoutesTest {
  private static final String PATH = "/pd/api/v1/admin/unsafe/remove-failed-stores";

  @TempDir Path directory;
  private PdHarness pd;

  @BeforeEach
  void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(1);
  }

  @AfterEach
  void stop() {
    pd.close();
  }

  private StoreHeartbeatRequest.Builder heartbeat() {
    return StoreHeartbeatRequest.newBuilder()
        .setHeader(pd.header())
        .setStats(StoreStats.newBuilder().setStoreId(1));
  }

  private RecoveryPlan report(Region region, boolean forced, long step) {
    PeerReport.Builder peer = PeerReport.newBuilder().setIsForceLeader(forced);
    peer.getRegionStateBuilder().setRegion(region);
    return pd.stub()
        .storeHeartbeat(
            heartbeat()
                .setStoreReport(StoreReport.newBuilder().setStep(step).addPeerReports(peer))
                .build())
        .getRecoveryPlan();
  }

  private String lastInfo() {
    var output = pd.get(PATH + "/show");
    return output.get(output.size() - 1).get("info").asString();
  }

  @Test
  void aRecoveryRunsToCompletion() {
    Region quorumLost = PdHarness.region(2, "", "", 4, 1, 8, 9);
    pd.report(PdHarness.healthy(quorumLost).build());
    assertThat(lastInfo()).isEqualTo("No on-going recovery.");
    pd.post(PATH, "{\"auto-detect\":true,\"timeout\":60}");
    assertThat(lastInfo()).isEqualTo("Collecting reports from alive stores(0/1)");
    assertThat(
            pd.stub()
                .askBatchSplit(
                    AskBatchSplitRequest.newBuilder()
                        .setHeader(pd.header())
                        .setRegion(quorumLost)
                        .setSplitCount(1)
                        .build())
                .getHeader()
                .getError()
                .getMessage())
        .isEqualTo("unsafe recovery is running");

    RecoveryPlan collect = pd.stub().storeHeartbeat(heartbeat().build()).getRecoveryPlan();
    RecoveryPlan force = report(quorumLost, false, collect.getStep());
    assertThat(force.getForceLeader().getEnterForceLeadersList()).containsExactly(2L);
    RecoveryPlan demote = report(quorumLost, true, force.getStep());
    assertThat(demote.getDemotes(0).getFailedVotersList())
        .extracting(peer -> peer.getStoreId())
        .containsExactly(8L, 9L);
    Region recovered = PdHarness.region(2, "", "", 4, 1);
    report(recovered, false, demote.getStep());
    assertThat(lastInfo()).isEqualTo("Unsafe recovery finished");
    assertThat(pd.get("/pd/api/v1/regions/count").get("count").asInt())
        .as("the region map is reset")
        .isZero();
    pd.report(PdHarness.healthy(recovered).build());
  }

  @Test
  void rejectsInvalidRequests() {
    assertThat(pd.send("POST", PATH, "{}").body()).contains("Store ids are invalid");
    assertThat(pd.send("POST", PATH, "{\"stores\":[1]}").body())
        .contains("store 1 is up and connected");
    assertThat(pd.send("POST", PATH, "{\"stores\":[44]}").statusCode()).isEqualTo(400);
  }
}
