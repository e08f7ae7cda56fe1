package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.SeedRange;
import java.nio.file.Path;
import java.time.Duration;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs seeds of {@link MetaSim}. {@code -Drutile.seed=N} repeats one seed, and {@code
 * -Drutile.from=N} sets the first.
 */
class MetaSimTest {
  private static final int FAULT_STEPS = 6_000;
  private static final int SEEDS = 10;
  private static final int LOSS_STEPS = 500;
  private static final long LOSS_SEEDS = 15;

  @TempDir Path directory;

  @Test
  void invariantsHoldForTheFirstSeeds() {
    run("MetaSim", SeedRange.of(SEEDS));
  }

  @Test
  @Tag("night")
  void invariantsHoldForTheNightlySeeds() {
    run("MetaSimNight", SeedRange.nightly(SEEDS, Duration.ofMinutes(10)));
  }

  @Test
  void aSingleSurvivorForcesANewCluster() {
    SimStats total = MetaSim.runQuorumLoss(1, LOSS_STEPS, directory);
    for (long seed = 2; seed <= LOSS_SEEDS; seed++) {
      total.add(MetaSim.runQuorumLoss(seed, LOSS_STEPS, directory));
    }
    assertThat(total.recoveredFromLog).as("writes that were in the log only").isPositive();
  }

  @Test
  void leadershipTransfersToTheRequestedMember() {
    MetaSim.runTransfers(1, 200, directory);
  }

  @Test
  void timestampsResumeAfterATransferToADeadMember() {
    MetaSim.runFailedTransfer(1, directory);
  }

  /** Checks that the simulation detects the bug that leases prevent. */
  @Test
  void detectsTimestampRegressionWithoutLeases() {
    assertDetects(MetaSim.Bug.NO_LEASES, 1).hasMessageContaining("timestamp of member");
  }

  @Test
  void detectsStuckMemberWhenUnknownSendersAreIgnored() {
    assertDetects(MetaSim.Bug.ONLY_KNOWN_MEMBERS, 11).hasMessageContaining("does not recover");
  }

  @Test
  void detectsViolationWhenWipedMemberVotes() {
    assertDetects(MetaSim.Bug.WIPED_MEMBER_VOTES, 11);
  }

  /**
   * Asserts that the simulation detects the bug. {@code firstSeed} is the first seed that failed
   * when the test was written; starting there only saves time.
   */
  private AbstractThrowableAssert<?, ?> assertDetects(MetaSim.Bug bug, long firstSeed) {
    return assertThatThrownBy(
            () -> {
              for (long seed = firstSeed; seed < firstSeed + 200; seed++) {
                MetaSim.run(seed, FAULT_STEPS, directory, bug, MetaSim.NO_LISTENER);
              }
            })
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void aSeedRepeatsExactly() {
    assertThat(MetaSim.run(4, 2_000, directory.resolve("once")).toString())
        .isEqualTo(MetaSim.run(4, 2_000, directory.resolve("again")).toString());
  }

  private void run(String name, SeedRange seeds) {
    SimStats total = new SimStats();
    total.seeds = 0;
    seeds.forEach(
        seed -> total.add(MetaSim.run(seed, FAULT_STEPS, directory)),
        () -> total.kills > 0 && total.snapshots > 0 && total.stoppedAfterWipe > 0);
    System.out.printf("RESULT %s %s violations=0%n", name, total);
    if (SeedRange.isReplay()) {
      return;
    }
    assertThat(total.timestamps).isPositive();
    assertThat(total.writes).isPositive();
    assertThat(total.kills).isPositive();
    assertThat(total.stoppedAfterWipe).as("wiped initial members stop").isPositive();
    assertThat(total.snapshots).as("members that lag get snapshots").isPositive();
  }
}
