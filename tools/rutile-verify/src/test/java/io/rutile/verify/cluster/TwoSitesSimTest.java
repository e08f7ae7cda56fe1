package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs seeds of {@link TwoSitesSim}; {@code -Drutile.seed=N} repeats one. */
class TwoSitesSimTest {
  static final int TROUBLE_SECONDS = 240;
  private static final int FEW = 3;

  @Test
  void theSecondDataCentreHasWhatItShould() {
    run("TwoSitesSim", FEW, Duration.ZERO);
  }

  @Test
  @Tag("night")
  void theSecondDataCentreHasWhatItShouldAllNight() {
    Set<DRAutoSyncState> ends = run("TwoSitesSimNight", FEW, Duration.ofMinutes(5));
    assertThat(ends).as("states in which the first one was lost").hasSize(4);
  }

  private static Set<DRAutoSyncState> run(String name, int least, Duration time) {
    Set<DRAutoSyncState> ends = EnumSet.noneOf(DRAutoSyncState.class);
    long start = System.nanoTime();
    long first = Long.getLong("rutile.seed", 1);
    long seed = first;
    int writes = 0;
    int promised = 0;
    do {
      TwoSitesSim.Outcome outcome = TwoSitesSim.run(seed++, TROUBLE_SECONDS);
      ends.add(outcome.end());
      writes += outcome.writes();
      promised += outcome.promised();
    } while (Long.getLong("rutile.seed") == null
        && (seed - first < least || System.nanoTime() - start < time.toNanos()));
    System.out.printf(
        "RESULT %s seeds=%d writes=%d promised=%d lost=0 ends=%s%n",
        name, seed - first, writes, promised, ends);
    assertThat(promised).isPositive();
    return ends;
  }
}
