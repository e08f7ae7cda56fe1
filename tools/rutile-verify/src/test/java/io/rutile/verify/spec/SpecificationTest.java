package io.rutile.verify.spec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Model-checks the specifications in {@code specs/} with TLC, and prints the state counts. To run
 * one: {@code -Pnight -Dtest=SpecificationTest#percolator}.
 */
@Tag("night")
class SpecificationTest {
  @Test
  void percolator() {
    holds("Percolator", "Percolator.cfg");
    holds("Percolator", "PercolatorRivals.cfg");
  }

  @Test
  void percolatorOutcome() {
    holds("PercolatorOutcome", "PercolatorOutcome.cfg");
  }

  @Test
  void lockTable() {
    holds("LockTable", "LockTable.cfg");
  }

  @Test
  void rebuild() {
    holds("Rebuild", "Rebuild.cfg");
    holds("Rebuild", "RebuildMember.cfg");
  }

  @Test
  void regionMerge() {
    holds("RegionMerge", "RegionMerge.cfg");
  }

  @Test
  void leaderLease() {
    holds("LeaderLease", "LeaderLease.cfg");
  }

  @Test
  void leaderLeaseWithStoreLiveness() {
    holds("LeaderLease", "LeaderLeaseSupport.cfg");
    holds("LeaderLease", "LeaderLeaseLearner.cfg");
  }

  @Test
  void leaseNotice() {
    holds("LeaseNotice", "LeaseNotice.cfg");
  }

  @Test
  void resolvedTs() {
    holds("ResolvedTs", "ResolvedTs.cfg");
  }

  @Test
  void serializable() {
    holds("Serializable", "Serializable.cfg");
  }

  @Test
  void replicaRepair() {
    holds("ReplicaRepair", "ReplicaRepair.cfg");
  }

  @Test
  void rangeRecovery() {
    boolean brief = Integer.getInteger("rutile.night.seconds", 1) == 0;
    holds("RangeRecovery", brief ? "RangeRecovery.cfg" : "RangeRecoveryNight.cfg");
  }

  @Test
  void largerModels() {
    holds("Percolator", "PercolatorNight.cfg");
    holds("RegionMerge", "RegionMergeNight.cfg");
    holds("LeaderLease", "LeaderLeaseNight.cfg");
    holds("ResolvedTs", "ResolvedTsNight.cfg");
  }

  private static void holds(String module, String settings) {
    Tlc.Result result = Tlc.check(module, settings);
    System.out.printf(
        "RESULT %s distinct_states=%d depth=%d seconds=%.1f%n",
        settings.replace(".cfg", ""), result.distinct(), result.depth(), result.seconds());
    assertThat(result.violation()).as("%s: %s", settings, result.output()).isNull();
  }
}
