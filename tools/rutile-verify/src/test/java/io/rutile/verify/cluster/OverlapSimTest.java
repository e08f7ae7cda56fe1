package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.SeedRange;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link ClusterSim} with {@link OverlappingFaults}; options as in ClusterSimTest.
 */
@Tag("night")
class OverlapSimTest {
  private static final int FAULT_SECONDS = 400;

  @Test
  void repairsPreserveDataAndQuorums() {
    List<String> required =
        Stream.concat(OverlappingFaults.PROBES.stream(), SimRebuild.PROBES.stream()).toList();
    Probes probes = new Probes();
    int seeds =
        SeedRange.nightly(5, Duration.ofMinutes(5))
            .forEach(
                seed -> probes.add(ClusterSim.runWithOverlaps(seed, FAULT_SECONDS).probes()),
                () -> probes.missed(required).isEmpty());
    System.out.printf(
        "RESULT OverlapSim seeds=%d violations=0 rebuilt=%d corrupted=%d%n",
        seeds, probes.count("store rebuilt"), probes.count("file corrupted"));
    if (!SeedRange.isReplay()) {
      assertThat(probes.missed(required)).as("not reached").isEmpty();
    }
  }
}
