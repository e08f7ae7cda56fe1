package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.SeedRange;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs seeds of {@link MetaSim}. {@code -Drutile.seed=N} repeats one seed, {@code -Drutile.from=N}
 * begins at another one.
 */
class MetaSimTest {
  private static final int TROUBLE_STEPS = 6_000;
  private static final int SEEDS = 12;
  private static final int LOSS_STEPS = 500;
  private static final long LOSS_SEEDS = 15;

  @TempDir Path directory;

  /** In this run, reused read IDs gave a stale read. */
  @Test
  void aReadIsNotReleasedByTheReplyToAnother() {
    assertThat(MetaSim.run(1_734_905_537, 3_000, directory).kills).isPositive();
  }

  @Test
  void promisesHoldForTheFirstSeeds() {
    run("MetaSim", SeedRange.of(SEEDS));
  }

  @Test
  @Tag("night")
  void promisesHoldAllNight() {
    run("MetaSimNight", SeedRange.nightly(SEEDS, Duration.ofMinutes(10)));
  }

  @Test
  void oneSurvivorGoesOnAlone() {
    MetaSim.Tally total = MetaSim.runLoss(1, LOSS_STEPS, directory);
    for (long seed = 2; seed <= LOSS_SEEDS; seed++) {
      total.add(MetaSim.runLoss(seed, LOSS_STEPS, directory));
    }
    assertThat(total.regained).as("writes that were in the log only").isPositive();
  }

  @Test
  void leadershipGoesToTheMemberThatIsNamed() {
    MetaSim.runHandOvers(1, 200, directory);
  }

  /** The simulation is worth something only if it sees what a lease is for. */
  @Test
  void withoutLeasesTimestampsGoBack() {
    assertThatThrownBy(
            () -> {
              for (long seed = 1; seed <= 20; seed++) {
                MetaSim.run(seed, TROUBLE_STEPS, directory.resolve("planted"), false);
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("timestamp of member");
  }

  @Test
  void aSeedRepeatsExactly() {
    assertThat(MetaSim.run(4, 2_000, directory.resolve("once")).toString())
        .isEqualTo(MetaSim.run(4, 2_000, directory.resolve("again")).toString());
  }

  private void run(String name, SeedRange seeds) {
    MetaSim.Tally total = new MetaSim.Tally();
    total.seeds = 0;
    seeds.forEach(
        seed -> total.add(MetaSim.run(seed, TROUBLE_STEPS, directory)),
        () -> total.kills > 0 && total.snapshots > 0);
    System.out.printf("RESULT %s %s violations=0%n", name, total);
    if (SeedRange.isReplay()) {
      return;
    }
    assertThat(total.timestamps).isPositive();
    assertThat(total.writes).isPositive();
    assertThat(total.kills).isPositive();
    assertThat(total.snapshots).as("members that lag get snapshots").isPositive();
  }
}
