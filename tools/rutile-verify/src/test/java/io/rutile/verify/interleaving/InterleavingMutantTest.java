package io.rutile.verify.interleaving;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.mutant.Mutant;
import io.rutile.base.mutant.MutantLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Mutation tests: the scenarios of {@link InterleavingTest} must detect every mutant. */
@Tag("night")
class InterleavingMutantTest {
  /** Enough to find each bug. A run ends with the first interleaving that exposes the bug. */
  private static final int INTERLEAVINGS = 5_000;

  static Stream<Arguments> mutants() {
    return Stream.of(
            withScenario(InterleavingMutants.ofLatches(), LatchScenario.class),
            withScenario(InterleavingMutants.ofMemoryLocks(), MemoryLockScenario.class),
            withScenario(InterleavingMutants.ofStaging(), StagingScenario.class))
        .flatMap(List::stream);
  }

  private static List<Arguments> withScenario(
      List<Mutant> mutants, Class<? extends Runnable> scenario) {
    return mutants.stream().map(mutant -> Arguments.of(mutant, scenario)).toList();
  }

  @ParameterizedTest
  @MethodSource("mutants")
  void someInterleavingDetectsTheMutant(
      Mutant mutant, Class<? extends Runnable> scenario, @TempDir Path directory) throws Exception {
    Path file = directory.resolve(mutant.className().replace('.', '/') + ".class");
    Files.createDirectories(file.getParent());
    Files.write(file, MutantLoader.classFile(mutant));

    InterleavingProcess process = InterleavingProcess.run(directory, scenario, INTERLEAVINGS);

    assertThat(process.exitCode())
        .as(process.output())
        .isEqualTo(InterleavingRun.VIOLATION_EXIT_CODE);
  }
}
