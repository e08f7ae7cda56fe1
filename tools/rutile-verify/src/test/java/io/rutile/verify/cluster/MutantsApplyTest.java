package io.rutile.verify.cluster;

import static io.rutile.base.mutant.Mutations.replaceCall;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.rutile.base.mutant.Mutant;
import io.rutile.base.mutant.MutantLoader;
import io.rutile.verify.interleaving.InterleavingMutants;
import io.rutile.verify.raft.RaftMutants;
import io.rutile.verify.txn.TxnMutants;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that every mutant still applies, so that a refactoring fails here and not in a nightly
 * run.
 */
class MutantsApplyTest {
  static Stream<Mutant> mutants() {
    return Stream.of(
            RaftMutants.all(),
            TxnMutants.all(),
            ClusterMutants.all(),
            ClusterMutants.forTwoSites(),
            LivenessSimTest.mutants(),
            LivenessSimTest.outageMutants(),
            InterleavingMutants.ofLatches(),
            InterleavingMutants.ofMemoryLocks(),
            InterleavingMutants.ofStaging(),
            DataMovementMutants.all().stream().map(DataMovementMutants.MutantCase::mutant).toList())
        .flatMap(List::stream);
  }

  @ParameterizedTest
  @MethodSource("mutants")
  void changesItsClass(Mutant mutant) {
    assertThatCode(() -> MutantLoader.classFile(mutant)).doesNotThrowAnyException();
  }

  @Test
  void aMutantThatMatchesNoCallIsRejected() {
    Mutant stale =
        new Mutant(
            "stale",
            "io.rutile.store.peer.leadership.LeaseKeeper",
            "onProgress",
            replaceCall("RaftNode", "noSuchMethod", code -> code.pop()));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> MutantLoader.classFile(stale))
        .withMessageContaining("changes nothing");
  }
}
