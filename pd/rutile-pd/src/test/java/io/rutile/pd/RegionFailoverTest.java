package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.stub.StreamObserver;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import io.rutile.proto.pdpb.ScanRegionsResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A new PD leader knows the regions although no store has reported to it. */
class RegionFailoverTest {
  private static final List<Region> REGIONS =
      List.of(
          PdHarness.region(4, "", "g", 3, 1),
          PdHarness.region(5, "g", "m", 3, 1),
          PdHarness.region(2, "m", "", 3, 1));

  @TempDir private Path directory;

  @Test
  void aMemberThatJoinedLaterKeepsTheRegionsAcrossARestart() {
    try (PdGroup group = PdGroup.start(directory, 1)) {
      bootstrapAndReport(group);
      PdServer joined = group.join("pd2");
      group.awaitReady();
      await().atMost(Duration.ofSeconds(30)).until(() -> joined.syncedRegions() == REGIONS.size());
      group.stop("pd2");
      group.stop("pd1");

      group.startWithForceNewCluster("pd2");

      assertThat(scan(group).getRegionMetasList()).isEqualTo(REGIONS);
    }
  }

  @Test
  void aMemberThatNeverLedKnowsTheRegionsAndTheirLeaders() {
    try (PdGroup group = PdGroup.start(directory, 3)) {
      bootstrapAndReport(group);
      PdServer oldLeader = group.leader();
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() ->
              group.members().stream()
                  .allMatch(
                      member -> member == oldLeader || member.syncedRegions() == REGIONS.size()));

      group.stop(oldLeader.name());

      ScanRegionsResponse response = scan(group);
      assertThat(response.getRegionMetasList()).isEqualTo(REGIONS);
      assertThat(response.getLeadersList())
          .isEqualTo(REGIONS.stream().map(region -> region.getPeers(0)).toList());
    }
  }

  private static ScanRegionsResponse scan(PdGroup group) {
    return PDGrpc.newBlockingStub(group.channel(group.leader()))
        .scanRegions(ScanRegionsRequest.newBuilder().setHeader(group.header()).build());
  }

  private static void bootstrapAndReport(PdGroup group) {
    PDGrpc.newBlockingStub(group.channel(group.leader()))
        .bootstrap(
            BootstrapRequest.newBuilder()
                .setHeader(group.header())
                .setStore(Store.newBuilder().setId(1).setAddress("127.0.0.1:1").setVersion("8.5.0"))
                .setRegion(PdHarness.region(2, "", "", 1, 1))
                .build());
    StreamObserver<RegionHeartbeatRequest> stream =
        PDGrpc.newStub(group.channel(group.leader())).regionHeartbeat(new NoOpObserver());
    REGIONS.forEach(
        region -> stream.onNext(PdHarness.healthy(region).setHeader(group.header()).build()));
    await().until(() -> scan(group).getRegionMetasList().equals(REGIONS));
    stream.onCompleted();
  }

  private static final class NoOpObserver implements StreamObserver<RegionHeartbeatResponse> {
    @Override
    public void onNext(RegionHeartbeatResponse command) {}

    @Override
    public void onError(Throwable cause) {}

    @Override
    public void onCompleted() {}
  }
}
