package io.rutile.verify.interleaving;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.mutant.Mutant;
import io.rutile.base.mutant.MutantLoader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Latches, memory locks and write staging under chosen interleavings, and faults that these bring
 * to light.
 */
@Tag("night")
class InterleavingTest {

  /** Scales with the time that the open-ended simulations get. */
  private static final int INTERLEAVINGS =
      Math.max(4_000, 20_000 * Integer.getInteger("rutile.night.seconds", 600) / 600);

  /** Enough for each fault; a run ends with the first interleaving that shows it. */
  private static final int PLANTED = 5_000;

  // Lincheck finds hangs itself. These only end a stuck JVM, and must allow for a busy machine,
  // where its spinning threads are many times slower.
  private static final Duration BASE_TIMEOUT = Duration.ofMinutes(4);
  private static final Duration TIMEOUT_PER_INTERLEAVING = Duration.ofMillis(100);

  @TempDir private Path directory;

  private record Outcome(int exitCode, String output) {}

  @Test
  void latchesExcludeAndWakeEachCommandOnce() throws IOException, InterruptedException {
    keepsItsPromise(LatchScenario.class, INTERLEAVINGS);
  }

  @Test
  void noReaderMissesACommitAtOrBelowItsTimestamp() throws IOException, InterruptedException {
    keepsItsPromise(MemoryLockScenario.class, INTERLEAVINGS);
  }

  @Test
  void stagingLanesShowWholeBatchesInOrder() throws IOException, InterruptedException {
    keepsItsPromise(StagingScenario.class, INTERLEAVINGS / 4);
  }

  @Test
  void everyPlantedFaultInStagingIsFound() throws Exception {
    assertThat(missed(InterleavingMutants.ofStaging(), StagingScenario.class)).isEmpty();
  }

  @Test
  void everyPlantedFaultIsFound() throws Exception {
    List<String> missed = new ArrayList<>();
    missed.addAll(missed(InterleavingMutants.ofLatches(), LatchScenario.class));
    missed.addAll(missed(InterleavingMutants.ofMemoryLocks(), MemoryLockScenario.class));
    int total = InterleavingMutants.ofLatches().size() + InterleavingMutants.ofMemoryLocks().size();
    System.out.printf("RESULT InterleavingMutants caught=%d/%d%n", total - missed.size(), total);
    assertThat(missed).as("planted faults that no interleaving showed").isEmpty();
  }

  private void keepsItsPromise(Class<? extends Runnable> scenario, int interleavings)
      throws IOException, InterruptedException {
    Outcome outcome = run(scenario, interleavings);
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
  }

  private List<String> missed(List<Mutant> mutants, Class<? extends Runnable> scenario)
      throws IOException, InterruptedException, ClassNotFoundException {
    List<String> missed = new ArrayList<>();
    for (Mutant mutant : mutants) {
      Path file = directory.resolve(mutant.className().replace('.', '/') + ".class");
      Files.createDirectories(file.getParent());
      Files.write(file, MutantLoader.classFile(mutant));
      Outcome outcome = run(scenario, PLANTED);
      Files.delete(file);
      boolean found = outcome.exitCode() == InterleavingRun.FOUND;
      System.out.printf(
          "mutant %-70s %s%n",
          mutant,
          found
              ? outcome
                  .output()
                  .lines()
                  .filter(line -> line.contains("Exception: "))
                  .findFirst()
                  .orElse("")
              : "-");
      if (!found) {
        missed.add(mutant.name());
      }
    }
    return missed;
  }

  /** A changed class in {@link #directory} goes before the real one. */
  private Outcome run(Class<? extends Runnable> scenario, int interleavings)
      throws IOException, InterruptedException {
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Xmx512m",
            "-XX:+EnableDynamicAgentLoading",
            "-cp",
            directory + File.pathSeparator + System.getProperty("java.class.path"),
            InterleavingRun.class.getName(),
            scenario.getName(),
            Integer.toString(interleavings));
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      Duration timeout = BASE_TIMEOUT.plus(TIMEOUT_PER_INTERLEAVING.multipliedBy(interleavings));
      assertThat(process.waitFor(timeout))
          .as(
              "%d interleavings of %s end within %s",
              interleavings, scenario.getSimpleName(), timeout)
          .isTrue();
      return new Outcome(process.exitValue(), Files.readString(output));
    } finally {
      process.destroyForcibly();
    }
  }
}
