package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.SeedRange;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link ClusterSim} with {@link SimAccidents}; options as in {@link ClusterSimTest}.
 */
class AccidentSimTest {
  private static final int FAULT_SECONDS = 120;

  @Test
  void invariantsHoldThroughCorruptionClockJumpsAndOldImages() {
    run(SeedRange.of(1), List.of());
  }

  @Test
  @Tag("night")
  void invariantsHoldForManySeeds() {
    run(
        SeedRange.nightly(10, Duration.ofMinutes(5)),
        List.of(
            "old image refused",
            "corrupt replica reported",
            "clock of PD jumped",
            "clock of a store jumped"));
  }

  private static void run(SeedRange range, List<String> required) {
    Probes probes = new Probes();
    int seeds =
        range.forEach(
            seed -> probes.add(ClusterSim.runWithAccidents(seed, FAULT_SECONDS).probes()),
            () -> probes.missed(required).isEmpty());
    System.out.printf(
        "RESULT AccidentSim seeds=%d violations=0 refused=%d corrupted=%d%n",
        seeds, probes.count("old image refused"), probes.count("file corrupted"));
    if (!SeedRange.isReplay()) {
      assertThat(probes.missed(required)).as("not reached").isEmpty();
    }
  }
}
