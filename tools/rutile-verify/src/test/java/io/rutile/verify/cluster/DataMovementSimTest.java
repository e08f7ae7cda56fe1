package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.Nightly;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link DataMovementSim}. {@code -Drutile.seed=N} repeats one seed; the longer test
 * takes {@code -Drutile.from=N} and {@code -Drutile.seeds=N}.
 */
@Tag("night")
class DataMovementSimTest {
  static final int TROUBLE_SECONDS = 90;

  private static final int QUICK_SEEDS = 3;
  private static final int NIGHT_SEEDS = 100;

  @Test
  void promisesHoldAndASeedRepeatsExactly() {
    Long only = Long.getLong("rutile.seed");
    List<DataMovementSim.Outcome> outcomes = only == null ? run(1, QUICK_SEEDS) : run(only, 1);

    DataMovementSim.Outcome first = outcomes.getLast();
    DataMovementSim.Outcome second = DataMovementSim.run(first.seed(), TROUBLE_SECONDS);
    assertThat(second.traceHash())
        .as("trace of seed %d", first.seed())
        .isEqualTo(first.traceHash());
    assertThat(second.probes()).hasToString(first.probes().toString());
    if (only == null) {
      assertReached(outcomes, DataMovementSim.COMMON_PROBES);
    }
  }

  @Test
  void promisesHoldForManySeeds() {
    long first = Long.getLong("rutile.from", 1);
    int seeds = Integer.getInteger("rutile.seeds", Nightly.rounds(20, NIGHT_SEEDS));
    List<DataMovementSim.Outcome> outcomes = new ArrayList<>(run(first, seeds));
    // A brief run continues until it has reached the rare probes too.
    while (outcomes.size() < NIGHT_SEEDS
        && !missed(outcomes, DataMovementSim.RARE_PROBES).isEmpty()) {
      outcomes.addAll(run(first + outcomes.size(), 1));
    }

    assertReached(outcomes, DataMovementSim.COMMON_PROBES);
    assertReached(outcomes, DataMovementSim.RARE_PROBES);
  }

  private static List<DataMovementSim.Outcome> run(long firstSeed, int seeds) {
    List<DataMovementSim.Outcome> outcomes =
        LongStream.range(firstSeed, firstSeed + seeds)
            .mapToObj(seed -> DataMovementSim.run(seed, TROUBLE_SECONDS))
            .toList();
    System.out.printf(
        "RESULT DataMovementSim seeds=%d versions=%d violations=0%n",
        seeds, outcomes.stream().mapToInt(DataMovementSim.Outcome::versions).sum());
    return outcomes;
  }

  private static void assertReached(List<DataMovementSim.Outcome> outcomes, List<String> places) {
    assertThat(missed(outcomes, places)).as("not reached").isEmpty();
  }

  private static List<String> missed(List<DataMovementSim.Outcome> outcomes, List<String> places) {
    Probes probes = new Probes();
    outcomes.forEach(outcome -> probes.add(outcome.probes()));
    return places.stream().filter(place -> probes.count(place) == 0).toList();
  }
}
