package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.mutant.MutantRunner;
import io.rutile.verify.cluster.DataMovementMutants.MutantCase;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Mutation tests: {@link DataMovementSim} must detect each mutant by its expected symptom. */
@Tag("night")
class DataMovementMutantTest {
  private static final int MAX_SEEDS = Integer.getInteger("rutile.seeds", 200);
  private static final List<String> UNDER_TEST =
      List.of(
          "io.rutile.backup.",
          "io.rutile.cdc.",
          "io.rutile.client.",
          "io.rutile.coprocessor.",
          "io.rutile.importer.",
          "io.rutile.pd.",
          "io.rutile.server.",
          "io.rutile.store.",
          "io.rutile.txn.",
          "io.rutile.verify.cluster.");

  /** {@code -Drutile.mutant=TEXT} selects the mutants whose name contains the text. */
  static Stream<MutantCase> faults() {
    String selected = System.getProperty("rutile.mutant", "");
    return DataMovementMutants.all().stream().filter(fault -> fault.toString().contains(selected));
  }

  @ParameterizedTest
  @MethodSource("faults")
  void mutantIsCaught(MutantCase fault) throws ReflectiveOperationException {
    String failure =
        new MutantRunner(
                DataMovementSim.class,
                ClusterViolation.class,
                UNDER_TEST,
                MAX_SEEDS,
                DataMovementSimTest.FAULT_SECONDS)
            .findFailingSeed(fault.mutant(), fault.seed());
    System.out.println("RESULT mutant '" + fault + "': " + failure);
    assertThat(failure).contains(fault.symptom());
  }
}
