package io.rutile.pd.schedule;

import io.rutile.base.testing.SeedRange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
    SeedRange.nightly(1, Duration.ofSeconds(30))
        .forEach(seed -> {
          ClusterLife life = new ClusterLife(seed, stores, regions);
          try {
            life.live();
          } finally {
            System.out.printf(
                "RESULT ClusterLife stores=%d regions=%d seed=%d %s%n",
                stores, regions, seed, life.goals);
            draw(life.goals.chart);
          }
        });
  }

  private static void draw(LifeChart chart) {
    try {
      Files.writeString(Path.of("target", "cluster-life.svg"), chart.svg());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
