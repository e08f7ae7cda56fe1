package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.rutile.pd.cluster.StoreProgress;
import io.rutile.pd.cluster.StoreProgress.Action;
import io.rutile.pd.cluster.StoreProgress.Progress;
import io.rutile.pd.config.PdConfig;
import io.rutile.proto.metapb.NodeState;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RebalanceForecastTest {
  private final PdSim sim =
      new PdSim(PdConfig.DEFAULT.with(Map.of("replication", Map.of("location-labels", "zone"))), 1);
  private final StoreProgress progress = new StoreProgress();

  /** Store 4 gets half of its zone's 200 regions, which is less than the mean of all stores. */
  @BeforeEach
  void start() {
    sim.skipsIdleReports = true;
    sim.ticksPerSecond = 1;
    for (long store = 1; store <= 4; store++) {
      sim.addStore(store, "zone", "z" + store % 3);
    }
    sim.limitNewPeers(4, 30);
    sim.spreadRegions(200, 3, 1, 2, 3);
  }

  @Test
  void newStoreFinishesPreparingAtItsShareOfTheZone() {
    sim.update(
        4,
        store ->
            store.withMeta(store.meta().toBuilder().setNodeState(NodeState.Preparing).build()));

    run(110);
    assertThat(progress.ofStore(4).done()).isBetween(0.5, 0.7);

    run(200);
    assertThat(progress.ofStore(4)).isEqualTo(new Progress(Action.PREPARING, 1, 0, 0));
  }

  @Test
  void aRebalanceWithinOneZoneShowsItsTimeLeft() {
    run(110);

    assertThat(progress.all()).containsOnlyKeys(4L);
    Progress halfway = progress.ofStore(4);
    assertThat(halfway.action()).isEqualTo(Action.BALANCING);
    assertThat(halfway.done()).isBetween(0.3, 0.6);
    assertThat(halfway.leftSeconds())
        .isCloseTo(2.0 * (100 - sim.store(4).regionCount), withinPercentage(25));

    run(200);

    assertThat(sim.store(4).regionCount).isBetween(90, 100);
    assertThat(progress.all()).isEmpty();
  }

  private void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      sim.runSeconds(1);
      progress.update(sim.image(), sim.scheduling.rebalancedMib());
    }
  }
}
