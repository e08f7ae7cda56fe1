package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.proto.pdpb.GetOperatorRequest;
import io.rutile.proto.pdpb.OperatorStatus;
import io.rutile.proto.pdpb.PeerStats;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.ScatterRegionRequest;
import io.rutile.proto.pdpb.ScatterRegionResponse;
import io.rutile.proto.pdpb.SplitAndScatterRegionsRequest;
import io.rutile.proto.pdpb.SplitAndScatterRegionsResponse;
import io.rutile.proto.pdpb.SplitRegionsRequest;
import io.rutile.proto.pdpb.SplitRegionsResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Splits regions at a client's keys and scatters them, over gRPC and HTTP. */
class SplitAndScatterTest {
  @TempDir Path directory;
  private PdHarness pd;

  @BeforeEach
  void start() {
    pd = new PdHarness(directory);
    pd.bootstrap(4);
    pd.post("/pd/api/v1/config", "{\"schedule.enable-make-up-replica\": false}");
    // Otherwise the patrol races with these tests, to split at the default keyspace's boundaries.
    pd.post("/pd/api/v1/checker/split", "{\"delay\": 3600}");
    pd.report(PdHarness.healthy(PdHarness.region(2, "", "", 1, 1, 2, 3)).build());
  }

  @AfterEach
  void stop() {
    pd.close();
  }

  private static List<ByteString> keys(String... keys) {
    return Stream.of(keys).map(ByteString::copyFromUtf8).toList();
  }

  /** Acts as the region's leader: waits for the split command, then reports the new regions. */
  private void splitAtMAndT() {
    Awaitility.await()
        .until(() -> pd.commands.stream().anyMatch(SplitAndScatterTest::isSplitCommand));
    pd.report(
        PdHarness.healthy(PdHarness.region(2, "", "m", 3, 1, 2, 3)).build(),
        PdHarness.healthy(PdHarness.region(5, "m", "t", 3, 1, 2, 3)).build(),
        PdHarness.healthy(PdHarness.region(6, "t", "", 3, 1, 2, 3)).build());
  }

  private static boolean isSplitCommand(RegionHeartbeatResponse command) {
    return command.getRegionId() == 2
        && command.getSplitRegion().getKeysList().equals(keys("m", "t"));
  }

  @Test
  void splitsAndReturnsTheNewRegions() throws Exception {
    SplitRegionsRequest request =
        SplitRegionsRequest.newBuilder()
            .setHeader(pd.header())
            .addAllSplitKeys(keys("t", "m", "t"))
            .build();
    CompletableFuture<SplitRegionsResponse> response =
        CompletableFuture.supplyAsync(() -> pd.stub().splitRegions(request));
    splitAtMAndT();
    assertThat(response.get(20, TimeUnit.SECONDS).getFinishedPercentage()).isEqualTo(100);
    assertThat(response.join().getRegionsIdList()).containsExactly(5L, 6L);
    assertThat(pd.stub().splitRegions(request))
        .as("keys that are boundaries already need no operator")
        .isEqualTo(response.join());
  }

  @ParameterizedTest
  @EnumSource(names = {"Learner", "IncomingVoter"})
  void waitsForAMembershipChangeWithoutUsingRetries(PeerRole role) throws Exception {
    Region.Builder region = PdHarness.region(2, "", "", 1, 1, 2, 3).toBuilder();
    region.getPeersBuilder(2).setRole(role);
    region.getRegionEpochBuilder().setConfVer(2);
    RegionHeartbeatRequest.Builder changing = PdHarness.healthy(region.build());
    if (role == PeerRole.Learner) {
      changing.addPendingPeers(region.getPeers(2));
    }
    pd.report(changing.build());
    Awaitility.await()
        .until(() -> pd.get("/pd/api/v1/region/id/2").toString().contains(role.name()));
    CompletableFuture<SplitRegionsResponse> response =
        CompletableFuture.supplyAsync(() ->
            pd.stub()
                .splitRegions(
                    SplitRegionsRequest.newBuilder()
                        .setHeader(pd.header())
                        .addAllSplitKeys(keys("m", "t"))
                        .build()));
    Awaitility.await().during(Duration.ofMillis(500)).until(() -> !response.isDone());

    region.getPeersBuilder(2).setRole(PeerRole.Voter);
    region.getRegionEpochBuilder().setConfVer(3);
    pd.report(PdHarness.healthy(region.build()).build());
    Awaitility.await()
        .until(() -> pd.commands.stream().anyMatch(SplitAndScatterTest::isSplitCommand));
    pd.report(
        Stream.of(
                PdHarness.region(2, "", "m", 3, 1, 2, 3),
                PdHarness.region(5, "m", "t", 3, 1, 2, 3),
                PdHarness.region(6, "t", "", 3, 1, 2, 3))
            .map(part ->
                part.toBuilder().mergeRegionEpoch(RegionEpoch.newBuilder().setConfVer(3).build()))
            .map(part -> PdHarness.healthy(part.build()).build())
            .toArray(RegionHeartbeatRequest[]::new));

    assertThat(response.get(20, TimeUnit.SECONDS).getFinishedPercentage()).isEqualTo(100);
  }

  @Test
  void aRegionThatCannotSplitIsRetriedAndThenReportedUnfinished() {
    pd.report(
        PdHarness.healthy(PdHarness.region(2, "", "m", 2, 1, 2, 3)).build(),
        PdHarness.healthy(PdHarness.region(5, "m", "", 2, 1, 2, 3))
            .addPendingPeers(PdHarness.region(5, "m", "", 2, 1, 2, 3).getPeers(2))
            .build());
    SplitRegionsResponse response =
        pd.stub()
            .splitRegions(
                SplitRegionsRequest.newBuilder()
                    .setHeader(pd.header())
                    .addAllSplitKeys(keys("m", "t"))
                    .setRetryLimit(1)
                    .build());
    assertThat(response.getFinishedPercentage()).isEqualTo(50);
    assertThat(response.getRegionsIdList()).containsExactly(5L);
  }

  @Test
  void scattersWhatItSplit() throws Exception {
    CompletableFuture<SplitAndScatterRegionsResponse> response =
        CompletableFuture.supplyAsync(() ->
            pd.stub()
                .splitAndScatterRegions(
                    SplitAndScatterRegionsRequest.newBuilder()
                        .setHeader(pd.header())
                        .addAllSplitKeys(keys("m", "t"))
                        .setGroup("table")
                        .build()));
    splitAtMAndT();
    SplitAndScatterRegionsResponse result = response.get(20, TimeUnit.SECONDS);
    assertThat(result.getRegionsIdList()).containsExactly(5L, 6L);
    assertThat(result.getSplitFinishedPercentage()).isEqualTo(100);
    assertThat(result.getScatterFinishedPercentage()).isEqualTo(100);
    var operator =
        pd.stub()
            .getOperator(
                GetOperatorRequest.newBuilder().setHeader(pd.header()).setRegionId(6).build());
    assertThat(operator.getDesc().toStringUtf8()).isEqualTo("scatter-region");
    assertThat(operator.getStatus()).isEqualTo(OperatorStatus.RUNNING);
  }

  @Test
  void namesTheRegionsThatCannotBeScattered() {
    ScatterRegionResponse response =
        pd.stub()
            .scatterRegion(
                ScatterRegionRequest.newBuilder()
                    .setHeader(pd.header())
                    .addRegionsId(2)
                    .addRegionsId(77)
                    .setRetryLimit(1)
                    .build());
    assertThat(response.getFinishedPercentage()).isEqualTo(50);
    assertThat(response.getFailedRegionsIdList()).containsExactly(77L);
  }

  @Test
  void singleRegionScatterReturnsErrorOnlyIfRetryable() {
    assertThat(scatter(5).getHeader().getError().getMessage()).contains("not found");
    Region fresh = PdHarness.region(5, "m", "t", 2, 1, 2, 3);
    Region degraded = PdHarness.region(6, "t", "", 2, 1, 2, 3);
    pd.report(
        PdHarness.healthy(fresh).addPendingPeers(fresh.getPeers(2)).build(),
        PdHarness.healthy(degraded)
            .addPendingPeers(degraded.getPeers(2))
            .addDownPeers(PeerStats.newBuilder().setPeer(degraded.getPeers(2)).setDownSeconds(600))
            .build());
    assertThat(scatter(5).getHeader().getError().getMessage()).contains("catching up");
    assertThat(scatter(6).getHeader().hasError()).isFalse();
    assertThat(scatter(6).getFailedRegionsIdList()).containsExactly(6L);
  }

  private ScatterRegionResponse scatter(long region) {
    return pd.stub()
        .scatterRegion(
            ScatterRegionRequest.newBuilder().setHeader(pd.header()).addRegionsId(region).build());
  }

  @Test
  void anAdminOperatorWaitsForPeerIds() {
    // An allocation that exceeds the reserved IDs leaves 999 in reserve. The second allocation uses
    // them up.
    for (int count : List.of(5_000, 999)) {
      var request = AllocIDRequest.newBuilder().setHeader(pd.header()).setCount(count).build();
      assertThat(pd.stub().allocID(request).getId()).isPositive();
    }
    String operator = "{\"name\": \"add-peer\", \"region_id\": 2, \"store_id\": 4}";
    assertThat(pd.send("POST", "/pd/api/v1/operators", operator).body())
        .contains("The operator is created");
  }

  @Test
  void splitsAndScattersOverHttp() throws Exception {
    CompletableFuture<String> response =
        CompletableFuture.supplyAsync(() ->
            pd.send("POST", "/pd/api/v1/regions/split", "{\"split_keys\":[\"6d\",\"74\"]}").body());
    splitAtMAndT();
    JsonNode json = JsonMapper.shared().readTree(response.get(20, TimeUnit.SECONDS));
    assertThat(json.get("processed-percentage").asInt()).isEqualTo(100);
    assertThat(json.get("regions-id").toString()).isEqualTo("[5,6]");
    String scattered =
        pd.send("POST", "/pd/api/v1/regions/scatter", "{\"start_key\":\"6d\"}").body();
    assertThat(JsonMapper.shared().readTree(scattered).get("processed-percentage").asInt())
        .isEqualTo(100);
    assertThat(pd.send("POST", "/pd/api/v1/regions/split", "{\"split_keys\":[]}").statusCode())
        .isEqualTo(400);
    assertThat(pd.send("POST", "/pd/api/v1/regions/split", "{\"split_keys\":[\"xy\"]}").body())
        .contains("not hexadecimal");
  }
}
