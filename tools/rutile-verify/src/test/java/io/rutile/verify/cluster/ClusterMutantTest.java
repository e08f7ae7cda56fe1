package io.rutile.verify.cluster;

import io.rutile.base.mutant.MutantRunner;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mutation tests: {@link ClusterSim} and {@link TwoSitesSim} must detect every mutant. */
@Tag("night")
class ClusterMutantTest {
  private static final int MAX_SEEDS = Integer.getInteger("rutile.seeds", 150);
  private static final int FAULT_SECONDS = 120;
  private static final List<String> UNDER_TEST =
      List.of(
          "io.rutile.raft.",
          "io.rutile.store.",
          "io.rutile.txn.",
          "io.rutile.pd.",
          "io.rutile.server.node.",
          "io.rutile.verify.cluster.");

  @Test
  void everyMutantIsCaught() throws ReflectiveOperationException {
    new MutantRunner(ClusterSim.class, ClusterViolation.class, UNDER_TEST, MAX_SEEDS, FAULT_SECONDS)
        .assertAllCaught("ClusterMutants", ClusterMutants.all());
  }

  @Test
  void twoRangesForOneEpochAreCaught() throws ReflectiveOperationException {
    new MutantRunner(ClusterSim.class, ClusterViolation.class, UNDER_TEST, MAX_SEEDS, FAULT_SECONDS)
        .assertAllCaught("PdMutants", List.of(ClusterMutants.trimmedRegions()));
  }

  @Test
  void everyTwoSitesMutantIsCaught() throws ReflectiveOperationException {
    new MutantRunner(
            TwoSitesSim.class,
            ClusterViolation.class,
            UNDER_TEST,
            MAX_SEEDS,
            TwoSitesSimTest.FAULT_SECONDS)
        .assertAllCaught("TwoSitesMutants", ClusterMutants.forTwoSites());
  }
}
