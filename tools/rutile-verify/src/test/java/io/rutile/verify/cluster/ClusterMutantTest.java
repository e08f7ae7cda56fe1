package io.rutile.verify.cluster;

import io.rutile.base.mutant.SeedHunt;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mutation tests: {@link ClusterSim} and {@link TwoSitesSim} must detect every mutant. */
@Tag("night")
class ClusterMutantTest {
  private static final int SEEDS_MAX = Integer.getInteger("rutile.seeds", 150);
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
    new SeedHunt(ClusterSim.class, ClusterViolation.class, UNDER_TEST, SEEDS_MAX, FAULT_SECONDS)
        .catchAll("ClusterMutants", ClusterMutants.all());
  }

  @Test
  void twoRangesForOneEpochAreCaught() throws ReflectiveOperationException {
    new SeedHunt(ClusterSim.class, ClusterViolation.class, UNDER_TEST, SEEDS_MAX, FAULT_SECONDS)
        .catchAll("PdMutants", List.of(ClusterMutants.trimmedRegions()));
  }

  @Test
  void everyTwoSitesMutantIsCaught() throws ReflectiveOperationException {
    new SeedHunt(
            TwoSitesSim.class,
            ClusterViolation.class,
            UNDER_TEST,
            SEEDS_MAX,
            TwoSitesSimTest.FAULT_SECONDS)
        .catchAll("TwoSitesMutants", ClusterMutants.ofTwoSites());
  }
}
