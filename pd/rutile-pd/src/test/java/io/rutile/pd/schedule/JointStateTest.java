package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.proto.metapb.Peer;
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

/** Tests a region that stays in a joint state because PD's first command to leave it was lost. */
class JointStateTest {
  private final PdSim sim =
      new PdSim(PdConfig.DEFAULT.with(Map.of("schedule", Map.of("replica-schedule-limit", 0))), 7);

  @BeforeEach
  void addRegions() {
    for (long id = 1; id <= 4; id++) {
      sim.addStore(id);
    }
    sim.addRegions(2, 1, 1, 2, 3);
    sim.runSeconds(2);
  }

  private void enterJointState(int demotedStore, List<Peer> pending) {
    Region.Builder joint = region().meta().toBuilder();
    joint.getPeersBuilder(1).setRole(PeerRole.IncomingVoter);
    joint.getPeersBuilder(demotedStore - 1).setRole(PeerRole.DemotingVoter);
    joint.getRegionEpochBuilder().setConfVer(joint.getRegionEpoch().getConfVer() + 2);
    sim.send(
        RegionHeartbeatRequest.newBuilder()
            .setRegion(joint)
            .setLeader(joint.getPeers(0))
            .addAllPendingPeers(pending)
            .setTerm(region().term())
            .build());
    sim.loop.runOnce();
    // Update the store's region only now, so that the store ignores PD's first command.
    sim.regions.put(1L, joint.build());
    assertThat(region().inJointState()).isTrue();
  }

  static List<AdminOperators.Request> changes() {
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
  void rejectsOtherChanges(AdminOperators.Request request) {
    enterJointState(3, List.of());
    assertThat(AdminOperators.start(sim.scheduling, sim.image(), request))
        .isEqualTo("region 1 is in joint state; retry once it has left it");
    assertThat(sim.scheduling.operators().operator(2)).isNull();
  }

  @Test
  void leavesJointStateWhileReplicaSchedulingIsPaused() {
    enterJointState(3, List.of());
    assertThat(sim.scheduling.operators().count(OperatorKind.REPAIR)).isZero();
    sim.runSeconds(5);
    assertThat(region().inJointState()).isFalse();
  }

  @Test
  void leavesJointStateAfterAManualLeaderTransfer() {
    enterJointState(3, List.of());
    var transfer = new AdminOperators.TransferLeader(1, 2);
    assertThat(AdminOperators.start(sim.scheduling, sim.image(), transfer)).isNull();
    sim.runSeconds(5);
    assertThat(region().leaderStoreId()).isEqualTo(2);
    assertThat(region().inJointState()).isFalse();
  }

  @Test
  void aDemotedLeaderPrefersASuccessorThatIsNotPending() {
    enterJointState(1, List.of(region().meta().getPeers(1)));

    Operator operator = Objects.requireNonNull(sim.scheduling.operators().operator(1));

    assertThat(operator.steps()).startsWith(new OperatorStep.MoveLeader(1, 3, List.of(2L)));
  }

  private RegionInfo region() {
    return Objects.requireNonNull(sim.image().regions().region(1));
  }
}
