package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.SeedRange;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link ClusterSim}. {@code -Drutile.seed=N} replays one seed, {@code
 * -Drutile.from=N} sets the first seed, and {@code -Drutile.seconds=N} sets the duration.
 */
class ClusterSimTest {
  private static final int FAULT_SECONDS = 120;
  private static final int QUICK_SEEDS = 4;
  private static final int NIGHTLY_SEEDS = 60;

  /** Probes that even a few seeds reach. The nightly run must reach every probe. */
  private static final List<String> COMMON_PROBES =
      List.of(
          "store crashed",
          "leadership handed over",
          "learner promoted",
          "joint change",
          "not leader",
          "lock resolved by commit",
          "lock resolved by rollback",
          "write conflict",
          "replica read",
          "safe point moved",
          "async commit",
          "one-phase commit",
          "client died");

  /** Cached outcomes, since several tests run the same seeds. */
  private static final Map<Long, ClusterSim.Outcome> OUTCOMES = new HashMap<>();

  @Test
  void invariantsHoldForTheFirstSeeds() {
    run("ClusterSim", SeedRange.of(QUICK_SEEDS), _ -> COMMON_PROBES);
  }

  @Test
  @Tag("night")
  void invariantsHoldForManySeeds() {
    run("ClusterSimNight", SeedRange.nightly(NIGHTLY_SEEDS, Duration.ofMinutes(20)), Probes::names);
  }

  @Test
  @Tag("night")
  void invariantsHoldWithOneToSevenVoters() {
    int seeds =
        SeedRange.nightly(7, Duration.ofMinutes(5))
            .forEach(seed -> ClusterSim.runWithRandomLayout(seed, FAULT_SECONDS));
    System.out.printf("RESULT ClusterSimLayouts seeds=%d violations=0%n", seeds);
  }

  @Test
  void aSeedRepeatsExactly() {
    ClusterSim.Outcome first = cachedOutcome(1);
    ClusterSim.Outcome second = ClusterSim.run(1, FAULT_SECONDS);
    assertThat(second.traceHash()).isEqualTo(first.traceHash());
    assertThat(second.virtualNanos()).isEqualTo(first.virtualNanos());
  }

  private static ClusterSim.Outcome cachedOutcome(long seed) {
    return OUTCOMES.computeIfAbsent(seed, key -> ClusterSim.run(key, FAULT_SECONDS));
  }

  private static void run(
      String name, SeedRange range, Function<Probes, Collection<String>> required) {
    Probes probes = new Probes();
    int seeds =
        range.forEach(
            seed -> {
              ClusterSim.Outcome outcome = cachedOutcome(seed);
              if (SeedRange.isReplay()) {
                System.out.println(outcome);
              }
              probes.add(outcome.probes());
            },
            () -> probes.missed(required.apply(probes)).isEmpty());
    System.out.println(probes);
    System.out.printf(
        "RESULT %s seeds=%d violations=0 probes=%d/%d%n",
        name, seeds, probes.hit(), probes.declared());
    if (!SeedRange.isReplay()) {
      assertThat(probes.missed(required.apply(probes))).as("not reached").isEmpty();
    }
  }
}
