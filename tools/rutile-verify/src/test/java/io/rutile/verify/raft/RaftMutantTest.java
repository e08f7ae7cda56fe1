package io.rutile.verify.raft;

import io.rutile.base.mutant.SeedHunt;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mutation tests: {@link RaftSim} must detect every mutant. */
@Tag("night")
class RaftMutantTest {
  private static final int SEEDS_MAX = 400;
  private static final int FAULT_TICKS = 600;
  private static final List<String> UNDER_TEST =
      List.of("io.rutile.raft.", "io.rutile.verify.raft.");

  @Test
  void everyMutantIsCaught() throws ReflectiveOperationException {
    new SeedHunt(RaftSim.class, SimViolation.class, UNDER_TEST, SEEDS_MAX, FAULT_TICKS)
        .catchAll("RaftMutants", RaftMutants.all());
  }
}
