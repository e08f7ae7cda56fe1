package io.rutile.verify.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.mutant.DrawsThresholds;
import io.rutile.base.mutant.Thresholds;
import io.rutile.base.testing.SeedRange;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link TxnSim}. {@code -Drutile.seed=N} replays one seed with a debug log, and
 * {@code -Drutile.from=N} sets the first seed.
 */
@DrawsThresholds
class TxnSimTest {
  private static final int TRANSACTIONS = 12;
  private static final int QUICK_SEEDS = 100;
  private static final int NIGHTLY_SEEDS = 300;

  @Test
  void invariantsHoldForTheFirstSeeds() {
    run("TxnModel", SeedRange.of(QUICK_SEEDS));
  }

  @Test
  @Tag("night")
  void invariantsHoldForManySeeds() {
    run("TxnModelNight", SeedRange.nightly(NIGHTLY_SEEDS, Duration.ofMinutes(10)));
  }

  @Test
  void aSeedRepeatsExactly() {
    for (long seed = 1; seed <= 5; seed++) {
      Thresholds.draw(seed);
      assertThat(TxnSim.run(seed, TRANSACTIONS))
          .as("seed %d", seed)
          .isEqualTo(TxnSim.run(seed, TRANSACTIONS));
    }
  }

  private static void run(String name, SeedRange seeds) {
    Long replaySeed = Long.getLong("rutile.seed");
    if (replaySeed != null) {
      Thresholds.draw(replaySeed);
      TxnSim.Result result = TxnSim.run(replaySeed, TRANSACTIONS, System.out::println);
      System.out.println(result);
      assertThat(result.violations()).as("seed %d", replaySeed).isEmpty();
      return;
    }
    Totals totals = new Totals();
    seeds.forEach(
        seed -> {
          Thresholds.draw(seed);
          TxnSim.Result result = TxnSim.run(seed, TRANSACTIONS);
          assertThat(result.violations()).isEmpty();
          totals.add(result);
        },
        () -> totals.rarestEventCount() > 0);
    System.out.printf("RESULT %s %s violations=0%n", name, totals);
    assertThat(totals.rarestEventCount()).as("each kind of event occurred").isPositive();
  }

  private static final class Totals {
    private long seeds;
    private long txns;
    private long reads;
    private long requests;
    private long deaths;
    private long onePhase;
    private long async;
    private long asyncResolved;
    private long pessimistic;
    private long inMemoryLocks;
    private long shared;
    private long pipelined;
    private long fallBacks;
    private long overlaps;
    private long resolved;
    private long leaderChanges;
    private long crashes;
    private long collected;

    void add(TxnSim.Result result) {
      seeds++;
      txns += result.committed();
      reads += result.reads();
      requests += result.requests();
      deaths += result.deaths();
      onePhase += result.onePhase();
      async += result.async();
      asyncResolved += result.asyncResolved();
      pessimistic += result.pessimistic();
      inMemoryLocks += result.inMemoryLocks();
      shared += result.shared();
      pipelined += result.pipelined();
      fallBacks += result.fallBacks();
      overlaps += result.overlaps();
      resolved += result.resolved();
      leaderChanges += result.leaderChanges();
      crashes += result.crashes();
      collected += result.collected();
    }

    long rarestEventCount() {
      long[] counts = {
        txns,
        reads,
        deaths,
        onePhase,
        async,
        asyncResolved,
        pessimistic,
        inMemoryLocks,
        shared,
        pipelined,
        fallBacks,
        overlaps,
        resolved,
        leaderChanges,
        crashes,
        collected
      };
      return Arrays.stream(counts).min().orElseThrow();
    }

    @Override
    public String toString() {
      return ("seeds=%d txns=%d reads=%d requests=%d deaths=%d one_phase=%d async=%d"
              + " async_resolved=%d pessimistic=%d in_memory_locks=%d shared=%d pipelined=%d"
              + " fall_backs=%d overlaps=%d resolved=%d leader_changes=%d crashes=%d collected=%d")
          .formatted(
              seeds,
              txns,
              reads,
              requests,
              deaths,
              onePhase,
              async,
              asyncResolved,
              pessimistic,
              inMemoryLocks,
              shared,
              pipelined,
              fallBacks,
              overlaps,
              resolved,
              leaderChanges,
              crashes,
              collected);
    }
  }
}
