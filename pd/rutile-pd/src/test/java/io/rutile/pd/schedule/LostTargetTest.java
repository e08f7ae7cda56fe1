package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.metric.MetricRegistry;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.checker.CheckerKind;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.OperatorStatus;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator does not wait until its timeout for a store that is down or removed. */
class LostTargetTest {
  private final PdSim sim = new PdSim(PdConfig.DEFAULT, 7);

  /** A controller whose commands have no effect. */
  private final OperatorController unanswered =
      new OperatorController((_, _) -> {}, new OperatorJournal(new MetricRegistry()));

  @BeforeEach
  void start() {
    SchedulerFactory.DEFAULTS.forEach(sim.scheduling::uninstall);
    for (long id = 1; id <= 5; id++) {
      sim.addStore(id);
    }
    sim.addRegions(1, 1, 1, 2, 3);
    sim.runSeconds(2);
  }

  @ParameterizedTest
  @CsvSource({
    "transfer, false, 25", "promote, false, 45", "swap, false, 45",
    "transfer, true, 15", "promote, true, 15", "swap, true, 15"
  })
  void aStepIsCanceled(String name, boolean isRemoved, int seconds) {
    sim.scheduling.pause(CheckerKind.RULE, 3600);
    request(new AdminOperators.AddPeer(1, 4, true));
    sim.runSeconds(18);
    long store = name.equals("transfer") ? 2 : 4;
    OperatorStep step =
        switch (name) {
          case "transfer" -> new OperatorStep.MoveLeader(1, store, List.of());
          case "promote" -> new OperatorStep.PromoteLearner(store, peer(store).getId());
          default -> new OperatorStep.EnterJoint(List.of(peer(store)), List.of(peer(3)));
        };
    if (isRemoved) {
      sim.setState(store, StoreState.Tombstone);
    } else {
      sim.dead.add(store);
    }

    Operator operator = runUnanswered(step, seconds);

    assertThat(operator.status()).isEqualTo(OperatorStatus.CANCEL);
    assertThat(operator.endReason()).contains("down or removed");
  }

  @Test
  void aTransferWaitsForItsFallback() {
    sim.dead.add(2L);
    assertThat(runUnanswered(new OperatorStep.MoveLeader(1, 2, List.of(3L)), 50).isRunning())
        .isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMoveIsCanceledAndItsLearnerRemoved(boolean usesRules) {
    sim.loop.offer(
        new ClusterCommand.ConfigChange(
            PdConfig.DEFAULT.with(Map.of("enable-placement-rules", Boolean.toString(usesRules)))));
    sim.dead.add(4L);
    Operator move = request(new AdminOperators.TransferPeer(1, 3, 4));

    sim.runSeconds(50);

    assertThat(move.status()).isEqualTo(OperatorStatus.CANCEL);
    assertThat(region().peers()).map(Peer::getStoreId).containsExactly(1L, 2L, 3L);
  }

  @Test
  void aRepairChoosesAnotherStore() {
    sim.setOffline(3);
    while (sim.scheduling.operators().operator(1) == null) {
      sim.runSeconds(1);
    }
    Operator first = Objects.requireNonNull(sim.scheduling.operators().operator(1));
    long target = first.currentStep().receivingStores().getFirst();
    sim.dead.add(target);

    sim.runSeconds(90);

    assertThat(region().peers()).map(Peer::getStoreId).hasSize(3).doesNotContain(3L, target);
  }

  @Test
  void aMissingReplicaIsAddedOnAnotherStore() {
    request(new AdminOperators.RemovePeer(1, 3));
    Operator first = null;
    while (first == null || first.currentStep().receivingStores().isEmpty()) {
      sim.runSeconds(1);
      first = sim.scheduling.operators().operator(1);
    }
    long target = first.currentStep().receivingStores().getFirst();
    sim.dead.add(target);

    sim.runSeconds(90);

    assertThat(region().voters()).map(Peer::getStoreId).hasSize(3).doesNotContain(target);
  }

  @Test
  void aMoveSurvivesARestartOfItsTarget() {
    sim.dead.add(4L);
    Operator move = request(new AdminOperators.TransferPeer(1, 3, 4));
    sim.runSeconds(28);
    sim.dead.clear();

    sim.runSeconds(30);

    assertThat(move.status()).isEqualTo(OperatorStatus.SUCCESS);
  }

  @Test
  void aLearnerThatHasCaughtUpIsNotPromotedOnASilentStore() {
    sim.reportsDownPeers = false;
    sim.scheduling.pause(CheckerKind.RULE, 3600);
    request(new AdminOperators.RemovePeer(1, 3));
    sim.runSeconds(5);
    request(new AdminOperators.AddPeer(1, 4, true));
    sim.runSeconds(15);
    sim.dead.add(4L);
    sim.runSeconds(30);

    sim.scheduling.pause(CheckerKind.RULE, 0);
    sim.runSeconds(60);

    assertThat(region().peers()).map(Peer::getStoreId).hasSize(3).doesNotContain(4L);
    assertThat(region().learners()).isEmpty();
  }

  private Operator request(AdminOperators.Request request) {
    assertThat(AdminOperators.start(sim.scheduling, sim.image(), request)).isNull();
    return Objects.requireNonNull(sim.scheduling.operators().operator(1));
  }

  private Operator runUnanswered(OperatorStep step, int seconds) {
    Operator operator = new Operator("test", OperatorKind.ADMIN, region(), List.of(step));
    assertThat(unanswered.add(sim.image(), List.of(operator))).isNull();
    for (int second = 0; second < seconds; second++) {
      sim.runSeconds(1);
      unanswered.tick(sim.image());
    }
    return operator;
  }

  private Peer peer(long store) {
    return Objects.requireNonNull(region().peerOnStore(store));
  }

  private RegionInfo region() {
    return Objects.requireNonNull(sim.image().regions().region(1));
  }
}
