package io.rutile.verify.cluster;

import io.rutile.base.testing.Nightly;
import io.rutile.base.testing.SeedRange;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs seeds of {@link StallSim}. */
class StallSimTest {
  @TempDir Path directory;

  @Test
  void replicasSurviveStalls() {
    run(SeedRange.of(10));
  }

  @Test
  @Tag("night")
  void replicasSurviveStallsForManySeeds() {
    run(SeedRange.nightly(Nightly.rounds(30, 100), Duration.ofMinutes(5)));
  }

  private void run(SeedRange range) {
    int seeds = range.forEach(seed -> StallSim.run(seed, directory.resolve("seed-" + seed)));
    System.out.printf("RESULT StallSim seeds=%d violations=0%n", seeds);
  }
}
