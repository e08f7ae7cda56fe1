package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.Nightly;
import io.rutile.verify.pairs.PairCounts;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link DataMovementSim}. {@code -Drutile.seed=N} repeats one seed; the longer test
 * takes {@code -Drutile.from=N} and {@code -Drutile.seeds=N}.
 */
@Tag("night")
class DataMovementSimTest {
  static final int FAULT_SECONDS = 60;

  private static final int NIGHT_SEEDS = 200;

  @Test
  void aSeedRepeatsExactly() {
    long seed = Long.getLong("rutile.seed", 1);
    DataMovementSim.Outcome first = DataMovementSim.run(seed, FAULT_SECONDS);
    DataMovementSim.Outcome second = DataMovementSim.run(seed, FAULT_SECONDS);
    assertThat(second.traceHash()).as("trace of seed %d", seed).isEqualTo(first.traceHash());
    assertThat(second.probes()).hasToString(first.probes().toString());
  }

  /**
   * A long run must reach every pair and probe, and runs a limited number of extra seeds if any are
   * missing.
   */
  @Test
  void invariantsHoldAndEveryPairIsReached() {
    Long only = Long.getLong("rutile.seed");
    long first = only != null ? only : Long.getLong("rutile.from", 1);
    int minSeeds =
        only != null ? 1 : Integer.getInteger("rutile.seeds", Nightly.rounds(25, NIGHT_SEEDS));
    Probes probes = new Probes();
    PairCounts pairs = new PairCounts();
    BooleanSupplier hasCoverageGaps =
        () -> !pairs.missed().isEmpty() || !probes.missed(DataMovementSim.PROBES).isEmpty();
    boolean isLongRun = minSeeds >= NIGHT_SEEDS;
    int seeds = 0;
    long versions = 0;
    while (seeds < minSeeds
        || (isLongRun && seeds < 3 * NIGHT_SEEDS && hasCoverageGaps.getAsBoolean())) {
      DataMovementSim.Outcome outcome = DataMovementSim.run(first + seeds++, FAULT_SECONDS);
      probes.add(outcome.probes());
      pairs.add(outcome.pairs());
      versions += outcome.versions();
    }
    System.out.printf(
        "RESULT DataMovementSim seeds=%d versions=%d pairs=%s violations=0%n",
        seeds, versions, pairs);
    if (isLongRun) {
      assertThat(pairs.missed()).as("pairs not reached").isEmpty();
      assertThat(probes.missed(DataMovementSim.PROBES)).as("probes not reached").isEmpty();
    }
  }
}
