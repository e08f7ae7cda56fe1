package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Region 1 is in joint state, and PD's first order to leave it was lost. */
class JointStateTest {
  private final PdSim sim =
      new PdSim(PdConfig.DEFAULT.with(Map.of("schedule", Map.of("replica-schedule-limit", 0))), 7);

  @BeforeEach
  void enterJointState() {
    for (long id = 1; id <= 4; id++) {
      sim.addStore(id);
    }
    sim.addRegions(2, 1, 1, 2, 3);
    sim.runSeconds(2);
    Region.Builder joint = region().meta().toBuilder();
    joint.getPeersBuilder(1).setRole(PeerRole.IncomingVoter);
    joint.getPeersBuilder(2).setRole(PeerRole.DemotingVoter);
    joint.getRegionEpochBuilder().setConfVer(joint.getRegionEpoch().getConfVer() + 2);
    sim.send(
        RegionHeartbeatRequest.newBuilder()
            .setRegion(joint)
            .setLeader(joint.getPeers(0))
            .setTerm(region().term())
            .build());
    sim.loop.turn();
    sim.regions.put(1L, joint.build()); // Only now, so that the store ignores the first order.
    assertThat(region().inJointState()).isTrue();
  }

  static List<AdminOperators.Order> changes() {
    return List.of(
        new AdminOperators.AddPeer(1, 4, false),
        new AdminOperators.RemovePeer(1, 2),
        new AdminOperators.TransferPeer(1, 2, 4),
        new AdminOperators.TransferRegion(1, List.of(1L, 2L, 4L)),
        new AdminOperators.Merge(1, 2),
        new AdminOperators.Merge(2, 1),
        new AdminOperators.Split(1, "approximate", List.of()));
  }

  @ParameterizedTest
  @MethodSource("changes")
  void refusesOtherChanges(AdminOperators.Order order) {
    assertThat(AdminOperators.start(sim.scheduling, sim.image(), order))
        .isEqualTo("region 1 is in joint state; retry once it has left it");
    assertThat(sim.scheduling.operators().operator(2)).isNull();
  }

  @Test
  void leavesItWhileReplicaSchedulingIsPaused() {
    sim.runSeconds(5);
    assertThat(region().inJointState()).isFalse();
  }

  @Test
  void leavesItAfterAManualLeaderTransfer() {
    var transfer = new AdminOperators.TransferLeader(1, 2);
    assertThat(AdminOperators.start(sim.scheduling, sim.image(), transfer)).isNull();
    sim.runSeconds(5);
    assertThat(region().leaderStoreId()).isEqualTo(2);
    assertThat(region().inJointState()).isFalse();
  }

  private RegionInfo region() {
    return Objects.requireNonNull(sim.image().regions().region(1));
  }
}
