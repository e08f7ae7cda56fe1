package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.Nightly;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link MajorityLossSim}. {@code -Drutile.seed=N} repeats one; {@code
 * -Drutile.from=N} and {@code -Drutile.seeds=N} choose many.
 */
@Tag("night")
class MajorityLossSimTest {
  private static final int NIGHT_SEEDS = 200;

  @Test
  void recoveryRestoresEverySurvivingCopy() {
    Long replaySeed = Long.getLong("rutile.seed");
    long first = replaySeed == null ? Long.getLong("rutile.from", 1) : replaySeed;
    int seeds =
        replaySeed == null ? Integer.getInteger("rutile.seeds", Nightly.rounds(3, NIGHT_SEEDS)) : 1;
    Probes probes = new Probes();
    List<ClusterViolation> violations = new ArrayList<>();
    for (long seed = first; seed < first + seeds; seed++) {
      try {
        probes.add(MajorityLossSim.run(seed));
      } catch (ClusterViolation e) {
        System.out.println(e.getMessage());
        violations.add(e);
      }
    }
    System.out.printf(
        "RESULT MajorityLossSim seeds=%d violations=%d %s%n", seeds, violations.size(), probes);
    assertThat(violations).isEmpty();
    if (seeds >= NIGHT_SEEDS) {
      assertThat(MajorityLossSim.PROBES).allMatch(probe -> probes.count(probe) > 0);
    }
  }
}
