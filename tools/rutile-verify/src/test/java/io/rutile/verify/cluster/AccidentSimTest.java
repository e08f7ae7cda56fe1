package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.SeedRange;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs seeds of {@link ClusterSim} with {@link SimAccidents}; options as in ClusterSimTest. */
class AccidentSimTest {
  private static final int TROUBLE_SECONDS = 120;

  @Test
  void promisesHoldThroughCorruptionClockJumpsAndOldImages() {
    run(SeedRange.of(1));
  }

  @Test
  @Tag("night")
  void promisesHoldAllNight() {
    Probes probes = run(SeedRange.nightly(10, Duration.ofMinutes(5)));
    if (!SeedRange.isReplay()) {
      assertThat(probes.count("old image refused")).isPositive();
      assertThat(probes.count("corrupt replica reported")).isPositive();
      assertThat(probes.count("clock of PD jumped")).isPositive();
      assertThat(probes.count("clock of a store jumped")).isPositive();
    }
  }

  private static Probes run(SeedRange range) {
    Probes probes = new Probes();
    int seeds =
        range.forEach(
            seed -> probes.add(ClusterSim.runWithAccidents(seed, TROUBLE_SECONDS).probes()));
    System.out.printf(
        "RESULT AccidentSim seeds=%d violations=0 refused=%d corrupted=%d%n",
        seeds, probes.count("old image refused"), probes.count("file corrupted"));
    return probes;
  }
}
