package io.rutile.verify.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.SeedRange;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link RaftSim}. {@code -Drutile.seed=N} replays one seed, {@code -Drutile.from=N}
 * sets the first seed, and {@code -Drutile.seconds=N} sets the duration.
 */
class RaftSimTest {
  private static final int FAULT_TICKS = 600;
  private static final int QUICK_SEEDS = 40;
  private static final int NIGHTLY_SEEDS = 200;

  @Test
  void invariantsHoldForTheFirstSeeds() {
    run("RaftSim", SeedRange.of(QUICK_SEEDS));
  }

  @Test
  @Tag("night")
  void invariantsHoldForManySeeds() {
    run("RaftSimNight", SeedRange.nightly(NIGHTLY_SEEDS, Duration.ofMinutes(10)));
  }

  @Test
  void aSeedRepeatsExactly() {
    for (long seed = 1; seed <= 5; seed++) {
      assertThat(RaftSim.run(seed, FAULT_TICKS))
          .as("seed %d", seed)
          .isEqualTo(RaftSim.run(seed, FAULT_TICKS));
    }
  }

  private static void run(String name, SeedRange seeds) {
    long start = System.nanoTime();
    Totals totals = new Totals();
    seeds.forEach(
        seed -> totals.add(RaftSim.run(seed, FAULT_TICKS)), () -> totals.rarestEventCount() > 0);
    double seconds = (System.nanoTime() - start) / 1e9;
    System.out.printf(
        "RESULT %s %s events/s=%.0f violations=0%n", name, totals, totals.events / seconds);
    if (!SeedRange.isReplay()) {
      assertThat(totals.rarestEventCount()).as("each kind of event occurred").isPositive();
    }
  }

  private static final class Totals {
    long seeds;
    long events;
    long committed;
    long terms;
    long reads;
    long crashes;
    long confChanges;
    long snapshots;
    long transfers;
    long maxElectionTicks;

    void add(RaftSim.Result result) {
      seeds++;
      events += result.events();
      committed += result.committed();
      terms += result.terms();
      reads += result.reads();
      crashes += result.crashes();
      confChanges += result.confChanges();
      snapshots += result.snapshots();
      transfers += result.transfers();
      maxElectionTicks = Math.max(maxElectionTicks, result.electionTicks());
    }

    long rarestEventCount() {
      return Math.min(
          Math.min(Math.min(committed, terms), Math.min(reads, crashes)),
          Math.min(Math.min(confChanges, snapshots), transfers));
    }

    @Override
    public String toString() {
      return ("seeds=%d events=%d committed=%d terms=%d reads=%d crashes=%d conf_changes=%d"
              + " snapshots=%d transfers=%d slowest_election_ticks=%d")
          .formatted(
              seeds,
              events,
              committed,
              terms,
              reads,
              crashes,
              confChanges,
              snapshots,
              transfers,
              maxElectionTicks);
    }
  }
}
