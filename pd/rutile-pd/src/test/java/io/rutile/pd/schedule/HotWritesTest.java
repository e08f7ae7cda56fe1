package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.config.PdConfig;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests write hot spots in three zones. The first zone has stores 1 and 4. */
class HotWritesTest {
  private final PdSim sim =
      new PdSim(PdConfig.DEFAULT.with(Map.of("replication", Map.of("location-labels", "zone"))), 1);

  HotWritesTest() {
    sim.skipsIdleReports = true;
    sim.ticksPerSecond = 1;
    sim.heartbeatSeconds = 60;
    for (long store = 1; store <= 4; store++) {
      sim.addStore(store, "zone", "z" + store % 3);
    }
    sim.addRegions(20, 1, 2, 3, 1);
    sim.addRegions(20, 21, 3, 2, 4);
  }

  private void write(long region, long bytes, long keys) {
    sim.traffic.put(region, new PdSim.Traffic(0, 0, 0, bytes * 10_000, keys * 100));
  }

  @Test
  void aReplicaDoesNotAlternateBetweenBalancingBytesAndKeys() {
    write(1, 100, 60);
    write(21, 60, 100);
    write(2, 20, 20);

    sim.runSeconds(900);

    assertThat(sim.pingPongs).isZero();
  }

  /** Store 1 has 14 of the 20 hot replicas of its zone, and the cluster's mean is 15. */
  @Test
  void zoneIsBalancedWithinStoreLimitEvenBelowClusterMean() {
    sim.limitNewPeers(4, 15);
    for (long region = 7; region <= 26; region++) {
      write(region, 20, 20);
    }

    sim.runSeconds(360);

    assertThat(sim.writeSpread().min()).isEqualTo(10 * 200_000);
  }
}
