package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.file.Directories;
import io.rutile.base.testing.FirstSeed;
import io.rutile.base.testing.Nightly;
import io.rutile.base.testing.SeedRange;
import io.rutile.verify.pairs.PairCounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs random {@link Plan}s on real processes. {@code docs/internals/verification.md} lists the
 * checks and the options.
 */
@Tag("night")
@Tag("alone")
class SwarmTest {
  /** A run of this length must cover every combination of a data change and a read path. */
  private static final Duration LONG_RUN = Duration.ofHours(2);

  /** The largest cluster that CI's brief run starts. */
  private static final int BRIEF_MAX_STORES = 5;

  private final List<Throwable> failures = new ArrayList<>();
  private final PairCounts pairs = new PairCounts();
  private int runs;

  /** The caller sets the duration, and every wait within a run has its own deadline. */
  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void noDataIsLostUnderOverlappingFaults() throws IOException {
    Environment environment = Environment.detect();
    Pattern planFilter = Pattern.compile(System.getProperty("rutile.plans", ""), Pattern.DOTALL);
    SeedRange seeds =
        SeedRange.nightly(Integer.getInteger("rutile.seeds", 1), Duration.ofMinutes(20));
    int count =
        seeds.forEach(seed -> {
          Plan plan = generatePlan(seed, environment);
          if (planFilter.matcher(plan.toString()).find()) {
            run(plan, environment);
          }
        });
    boolean isLong =
        seeds.time().compareTo(LONG_RUN) >= 0
            && planFilter.pattern().isEmpty()
            && !SeedRange.isReplay();
    if (isLong) {
      reachRemainingPairs(FirstSeed.get() + count, environment);
    }
    System.out.printf("RESULT swarm seeds=%d pairs=%s failures=%d%n", runs, pairs, failures.size());
    assertThat(runs).as("plans that match %s", planFilter).isPositive();
    assertThat(failures).isEmpty();
    if (isLong) {
      assertThat(pairs.missed()).as("pairs not reached").isEmpty();
    }
  }

  /**
   * Generates the plan for a seed. A brief run skips to the next seed whose cluster is small
   * enough.
   */
  private static Plan generatePlan(long seed, Environment environment) {
    int maxStores =
        SeedRange.isReplay()
            ? Integer.MAX_VALUE
            : Nightly.rounds(BRIEF_MAX_STORES, Integer.MAX_VALUE);
    return LongStream.iterate(seed, next -> next + 1)
        .mapToObj(next ->
            environment.tikv().isPresent() && next % 2 != 0
                ? Planner.generateMigration(next)
                : Planner.generate(next))
        .filter(plan -> plan.stores() <= maxStores)
        .findFirst()
        .orElseThrow();
  }

  /**
   * Runs only seeds with tables, for up to {@link #LONG_RUN}, until every combination is covered.
   */
  private void reachRemainingPairs(long firstSeed, Environment environment) {
    long deadline = System.nanoTime() + LONG_RUN.toNanos();
    for (long seed = firstSeed;
        !pairs.missed().isEmpty() && failures.isEmpty() && System.nanoTime() - deadline < 0;
        seed++) {
      Plan plan = generatePlan(seed, environment);
      if (plan.loads().contains(Plan.Load.TABLES) && !plan.hasTikv()) {
        System.out.println("pairs not reached yet: " + pairs.missed());
        run(plan, environment);
      }
    }
  }

  private void run(Plan plan, Environment environment) {
    runs++;
    Path directory =
        Path.of(
                System.getProperty("java.io.tmpdir"),
                "swarm-" + plan.seed() + "-" + ProcessHandle.current().pid())
            .toAbsolutePath();
    try {
      pairs.add(SwarmRun.run(plan, environment, Files.createDirectory(directory)));
      Directories.delete(directory);
    } catch (IOException | RuntimeException | AssertionError e) {
      AssertionError failure =
          new AssertionError(
              "seed %d FAILED: %s\nlogs: %s\nreplay: %s"
                  .formatted(plan.seed(), e, directory, environment.replayCommand(plan.seed())),
              e);
      failure.printStackTrace(System.out);
      failures.add(failure);
    }
  }
}
