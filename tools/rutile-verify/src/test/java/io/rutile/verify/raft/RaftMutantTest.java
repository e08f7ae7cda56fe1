package io.rutile.verify.raft;

import io.rutile.base.mutant.MutantRunner;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mutation tests: {@link RaftSim} must detect every mutant. */
@Tag("night")
class RaftMutantTest {
  private static final int MAX_SEEDS = 400;
  private static final int FAULT_TICKS = 600;
  private static final List<String> UNDER_TEST =
      List.of("io.rutile.raft.", "io.rutile.verify.raft.");

  @Test
  void everyMutantIsCaught() throws ReflectiveOperationException {
    new MutantRunner(RaftSim.class, SimViolation.class, UNDER_TEST, MAX_SEEDS, FAULT_TICKS)
        .assertAllCaught("RaftMutants", RaftMutants.all());
  }
}
