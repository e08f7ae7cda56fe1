package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.metric.MetricRegistry;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests operators whose source store loses the leadership before the transfer, as it does when it
 * dies.
 */
class LeaderTransferOperatorTest {
  private final PdSim sim = new PdSim(PdConfig.DEFAULT, 7);
  private final List<RegionHeartbeatResponse> commands = new ArrayList<>();
  private final OperatorController operators =
      new OperatorController(
          (region, command) -> commands.add(command.build()),
          new OperatorJournal(new MetricRegistry()));

  @BeforeEach
  void start() {
    SchedulerFactory.DEFAULTS.forEach(sim.scheduling::uninstall);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(1, 1, 1, 2, 3);
    sim.runSeconds(2);
  }

  @Test
  void aBalancingTransferIsCanceled() {
    for (OperatorKind kind : List.of(OperatorKind.HOT_REGION, OperatorKind.LEADER)) {
      commands.clear();
      startOperatorThenMoveLeader(kind, new OperatorStep.MoveLeader(1, 2, List.of()));
      assertThat(operators.operator(1)).as("%s", kind).isNull();
      assertThat(commands).as("%s", kind).hasSize(1);
    }
  }

  @Test
  void anAdminTransferContinues() {
    startOperatorThenMoveLeader(OperatorKind.ADMIN, new OperatorStep.MoveLeader(1, 2, List.of()));
    assertThat(operators.operator(1)).isNotNull();
    assertThat(commands).hasSize(2);
  }

  @Test
  void aTransferWithLaterStepsContinues() {
    Peer removedPeer = Objects.requireNonNull(region().peerOnStore(1));
    startOperatorThenMoveLeader(
        OperatorKind.LEADER,
        new OperatorStep.MoveLeader(1, 2, List.of()),
        new OperatorStep.RemovePeer(1, removedPeer.getId()));
    assertThat(operators.operator(1)).isNotNull();
    assertThat(commands).hasSize(2);
  }

  @Test
  void aDemotionIsCanceledWhenItsPeerBecomesTheLeader() {
    Peer removedPeer = Objects.requireNonNull(region().peerOnStore(3));
    startOperatorThenMoveLeader(
        OperatorKind.ADMIN,
        new OperatorStep.EnterJoint(List.of(), List.of(removedPeer)),
        new OperatorStep.RemovePeer(3, removedPeer.getId()));
    assertThat(operators.operator(1)).isNull();
    assertThat(commands).hasSize(1);
  }

  private void startOperatorThenMoveLeader(OperatorKind kind, OperatorStep... steps) {
    Operator operator = new Operator("test", kind, region(), List.of(steps));
    assertThat(operators.add(sim.image(), List.of(operator))).isNull();
    operators.dispatch(
        sim.image(), region().withLeader(Objects.requireNonNull(region().peerOnStore(3))));
  }

  private RegionInfo region() {
    return Objects.requireNonNull(sim.image().regions().region(1));
  }
}
