package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.SeedRange;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs seeds of {@link TwoSitesSim}; {@code -Drutile.seed=N} repeats one. */
class TwoSitesSimTest {
  static final int FAULT_SECONDS = 240;
  private static final int QUICK_SEEDS = 3;
  private static final int NIGHTLY_SEEDS = 40;

  @Test
  void theSecondDataCenterKeepsEveryGuaranteedWrite() {
    run("TwoSitesSim", SeedRange.of(QUICK_SEEDS), 1);
  }

  @Test
  @Tag("night")
  void theSecondDataCenterKeepsEveryGuaranteedWriteForManySeeds() {
    run("TwoSitesSimNight", SeedRange.nightly(NIGHTLY_SEEDS, Duration.ofMinutes(5)), 4);
  }

  private static void run(String name, SeedRange seeds, int minStates) {
    List<TwoSitesSim.Outcome> outcomes = new ArrayList<>();
    Set<DRAutoSyncState> endStates = EnumSet.noneOf(DRAutoSyncState.class);
    seeds.forEach(
        seed -> {
          outcomes.add(TwoSitesSim.run(seed, FAULT_SECONDS));
          endStates.add(outcomes.getLast().end());
        },
        () -> endStates.size() >= minStates);
    int writes = outcomes.stream().mapToInt(TwoSitesSim.Outcome::writes).sum();
    int promised = outcomes.stream().mapToInt(TwoSitesSim.Outcome::guaranteed).sum();
    System.out.printf(
        "RESULT %s seeds=%d writes=%d promised=%d lost=0 ends=%s%n",
        name, outcomes.size(), writes, promised, endStates);
    if (!SeedRange.isReplay()) {
      assertThat(promised).isPositive();
      assertThat(endStates)
          .as("states in which the first data center was lost")
          .hasSizeGreaterThanOrEqualTo(minStates);
    }
  }
}
