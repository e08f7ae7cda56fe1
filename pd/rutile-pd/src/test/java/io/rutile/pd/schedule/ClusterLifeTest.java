package io.rutile.pd.schedule;

import io.rutile.base.testing.SeedRange;
import io.rutile.pd.schedule.ClusterLife.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A month of a cluster meets its {@link LifeGoals}. {@code -Drutile.stores} and {@code
 * -Drutile.regions} set its size. The chart of the last seed is written to {@code
 * target/cluster-life.svg}.
 */
@Tag("night")
class ClusterLifeTest {
  static final int STORES = 9;
  static final int REGIONS = 900;

  @Test
  void aClusterLooksAfterItself() {
    int stores = Integer.getInteger("rutile.stores", STORES);
    int regions = Integer.getInteger("rutile.regions", REGIONS);
    if (Long.getLong("rutile.night.seconds", 1) == 0) {
      // A whole month takes minutes, which CI does not have.
      live(1, stores, regions, List.of(Event.DROPPED_TABLE, Event.SCALE_IN, Event.PD_FAILOVER));
    } else {
      SeedRange.nightly(1, Duration.ZERO)
          .forEach(seed -> live(seed, stores, regions, List.of(Event.values())));
    }
  }

  private static void live(long seed, int stores, int regions, List<Event> events) {
    ClusterLife life = new ClusterLife(seed, stores, regions);
    try {
      life.live(events);
    } finally {
      System.out.printf(
          "RESULT ClusterLife stores=%d regions=%d seed=%d %s%n",
          stores, regions, seed, life.goals);
      draw(life.goals.chart);
    }
  }

  private static void draw(LifeChart chart) {
    try {
      Files.writeString(Path.of("target", "cluster-life.svg"), chart.svg());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
