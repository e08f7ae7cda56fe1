package io.rutile.pd;

import static io.rutile.pd.schedule.checker.MissingReplicas.NONE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.pd.schedule.checker.MissingReplicas;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests which regions a starting store has to wait for before it is ready. */
class MissingReplicasTest {
  private static final MissingReplicas ONE = new MissingReplicas(1, 0);

  @TempDir Path directory;
  private PdHarness pd;
  private long confVersion = 1;

  @BeforeEach
  void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(4);
  }

  @AfterEach
  void stop() {
    pd.close();
  }

  @Test
  void anEmptyStoreWaitsUntilItVotes() {
    assertThat(missing(1)).as("the first store of a cluster").isEqualTo(NONE);
    report(voter(1), voter(2));
    assertThat(missing(3)).isEqualTo(ONE);
    report(voter(1), voter(2), peer(3, PeerRole.Learner));
    assertThat(missing(3)).isEqualTo(ONE);
    report(voter(1), voter(2), voter(3));
    assertThat(missing(3)).isEqualTo(NONE);
    assertThat(missing(4)).as("a scale-out").isEqualTo(NONE);
    pd.send("DELETE", "/pd/api/v1/store/3", "");
    assertThat(missing(4)).as("a scale-in").isEqualTo(NONE);
  }

  @Test
  void aReplacementWaitsUntilTheLostVoterIsRemoved() {
    report(voter(1), voter(2), voter(3));
    pd.send("DELETE", "/pd/api/v1/store/3?force=true", "");
    assertThat(missing(4)).isEqualTo(ONE);
    assertThat(missing(1)).isEqualTo(NONE);
    report(voter(1), voter(2), peer(3, PeerRole.DemotingVoter), peer(4, PeerRole.IncomingVoter));
    assertThat(missing(4)).isEqualTo(ONE);
    report(voter(1), voter(2), peer(3, PeerRole.Learner), voter(4));
    assertThat(missing(4)).isEqualTo(NONE);
  }

  @Test
  void storeDoesNotWaitForReplicaThatItCannotReceive() {
    report(voter(1), voter(2));
    pd.post("/pd/api/v1/config", "{\"location-labels\": \"zone\", \"isolation-level\": \"zone\"}");
    pd.post("/pd/api/v1/store/4/label", "{\"zone\": \"z2\"}");
    assertThat(missing(3)).as("in the zone of the others").isEqualTo(NONE);
    assertThat(missing(4)).isEqualTo(ONE);
    pd.send("DELETE", "/pd/api/v1/store/2?force=true", "");
    assertThat(missing(4)).isEqualTo(new MissingReplicas(0, 1));
    pd.post("/pd/api/v1/config", "{\"replica-schedule-limit\": 0}");
    assertThat(missing(4)).isEqualTo(NONE);
  }

  @Test
  void storeDoesNotWaitWhileCheckerIsPaused() {
    report(voter(1), voter(2));
    pd.post("/pd/api/v1/checker/replica", "{\"delay\": 3600}");
    assertThat(missing(3)).as("placement rules are on").isEqualTo(ONE);
    pd.post("/pd/api/v1/checker/rule", "{\"delay\": 3600}");
    assertThat(missing(3)).isEqualTo(NONE);
    pd.post("/pd/api/v1/checker/rule", "{\"delay\": 0}");
    assertThat(missing(3)).isEqualTo(ONE);
    pd.post("/pd/api/v1/config", "{\"enable-placement-rules\": \"false\"}");
    assertThat(missing(3)).isEqualTo(NONE);
  }

  @Test
  void aStoreWaitsForAMissingVoterEvenIfOfflineOnesAreNotReplaced() {
    pd.post("/pd/api/v1/config", "{\"enable-replace-offline-replica\": \"false\"}");
    report(voter(1), voter(2));
    assertThat(missing(4)).isEqualTo(ONE);
    pd.send("DELETE", "/pd/api/v1/store/2?force=true", "");
    assertThat(missing(4)).isEqualTo(new MissingReplicas(0, 1));
    report(voter(1), voter(2), voter(3));
    assertThat(missing(4)).as("the destroyed voter stays").isEqualTo(NONE);
  }

  @Test
  void aSurplusVoterCountsOnlyIfOneIsOnADestroyedStore() {
    report(voter(1), voter(2), voter(3), voter(4));
    assertThat(missing(1)).isEqualTo(NONE);
    pd.send("DELETE", "/pd/api/v1/store/3?force=true", "");
    assertThat(missing(1)).isEqualTo(ONE);
    report(voter(1), voter(2), voter(4));
    pd.post("/pd/api/v1/config", "{\"max-replicas\": 1}");
    assertThat(missing(1)).isEqualTo(NONE);
  }

  private static Peer voter(long store) {
    return peer(store, PeerRole.Voter);
  }

  private static Peer peer(long store, PeerRole role) {
    return Peer.newBuilder().setId(20 + store).setStoreId(store).setRole(role).build();
  }

  private void report(Peer... peers) {
    Region.Builder region = PdHarness.region(2, "", "", 1).toBuilder().addAllPeers(List.of(peers));
    region.getRegionEpochBuilder().setConfVer(++confVersion);
    pd.report(PdHarness.healthy(region.build()).build());
    await()
        .until(() -> pd.get("/pd/api/v1/region/id/2").at("/epoch/conf_ver").asInt() == confVersion);
  }

  private MissingReplicas missing(long store) {
    JsonNode counts =
        pd.get("/pd/api/v1/store/" + store + "?missing-replicas").get("missing_replicas");
    return new MissingReplicas(
        counts.get("repairable").asInt(), counts.get("without_quorum").asInt());
  }
}
