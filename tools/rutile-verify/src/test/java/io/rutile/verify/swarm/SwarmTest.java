package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.file.Directories;
import io.rutile.base.testing.SeedRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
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
  private final List<Throwable> failures = new ArrayList<>();
  private int runs;

  /** The caller sets the duration, and every wait within a run has its own deadline. */
  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void noDataIsLostUnderOverlappingFaults() throws IOException {
    Environment environment = Environment.detect();
    Pattern wanted = Pattern.compile(System.getProperty("rutile.plans", ""), Pattern.DOTALL);
    SeedRange.nightly(Integer.getInteger("rutile.seeds", 1), Duration.ofMinutes(20))
        .forEach(seed -> {
          Plan plan = Planner.draw(seed);
          if (wanted.matcher(plan.toString()).find()) {
            run(plan, environment);
          }
        });
    System.out.printf("RESULT swarm seeds=%d failures=%d%n", runs, failures.size());
    assertThat(runs).as("plans that match %s", wanted).isPositive();
    assertThat(failures).isEmpty();
  }

  private void run(Plan plan, Environment environment) {
    runs++;
    Path directory =
        Path.of(
                System.getProperty("java.io.tmpdir"),
                "swarm-" + plan.seed() + "-" + ProcessHandle.current().pid())
            .toAbsolutePath();
    try {
      SwarmRun.run(plan, environment, Files.createDirectory(directory));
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
