package io.rutile.pd.schedule;

import io.rutile.base.testing.SeedRange;
import io.rutile.pd.schedule.ClusterLifecycleSim.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A simulated month of a cluster meets its {@link SchedulingGoals}. {@code -Drutile.stores} and
 * {@code -Drutile.regions} set its size, and {@code -Drutile.seeds} the number of runs. Each run is
 * charted in {@code target/cluster-life-SEED.svg}.
 */
@Tag("night")
class ClusterLifecycleSimTest {
  static final int STORES = 9;
  static final int REGIONS = 900;
  private static final int CI_EVENTS = 3;

  @Test
  void aClusterMeetsItsGoalsWithoutAnOperator() {
    int stores = Integer.getInteger("rutile.stores", STORES);
    int regions = Integer.getInteger("rutile.regions", REGIONS);
    SeedRange.nightly(Integer.getInteger("rutile.seeds", 1), Duration.ZERO)
        .forEach(seed -> runEvents(seed, stores, regions));
  }

  private static void runEvents(long seed, int stores, int regions) {
    ClusterLifecycleSim sim = new ClusterLifecycleSim(seed, stores, regions);
    try {
      sim.runEvents(
          Long.getLong("rutile.night.seconds", 1) == 0 ? CI_EVENTS : Event.values().length);
    } finally {
      System.out.printf(
          "RESULT ClusterLifecycleSim stores=%d regions=%d seed=%d %s%n",
          stores, regions, seed, sim.goals);
      draw(sim.goals.chart, seed);
    }
  }

  private static void draw(LifecycleChart chart, long seed) {
    try {
      Files.writeString(Path.of("target", "cluster-life-" + seed + ".svg"), chart.svg());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
