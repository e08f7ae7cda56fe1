package io.rutile.verify.cluster;

import static io.rutile.base.mutant.Mutations.replaceBody;
import static io.rutile.base.mutant.Mutations.returnBoolean;

import io.rutile.base.mutant.Mutant;
import io.rutile.base.mutant.MutantRunner;
import java.util.List;
import org.junit.jupiter.api.Test;

class StaleEpochScenarioTest {
  private static final int TIMEOUT_SECONDS = 60;
  private static final List<String> UNDER_TEST =
      List.of("io.rutile.raft.", "io.rutile.store.", "io.rutile.verify.cluster.");

  @Test
  void aStaleEpochIsRejectedWithTheCurrentRegions() {
    for (long seed = 1; seed <= 3; seed++) {
      StaleEpochScenario.run(seed, TIMEOUT_SECONDS);
    }
  }

  /** Each of the three epoch checks is the only defense in some case. */
  @Test
  void everySkippedEpochCheckIsCaught() throws ReflectiveOperationException {
    new MutantRunner(
            StaleEpochScenario.class, ClusterViolation.class, UNDER_TEST, 1, TIMEOUT_SECONDS)
        .assertAllCaught(
            "EpochMutants",
            List.of(
                new Mutant(
                    "lease reads do not check the epoch",
                    "io.rutile.store.LocalReads",
                    "matches",
                    returnBoolean(true)),
                new Mutant(
                    "leaders do not check the epoch",
                    "io.rutile.store.peer.api.RequestChecks",
                    "epochNotMatch",
                    replaceBody(code -> code.aconst_null().areturn())),
                new Mutant(
                    "entries are applied whatever their epoch",
                    "io.rutile.store.region.Epochs",
                    "matchesVersion",
                    returnBoolean(true))));
  }
}
