package io.rutile.base.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class MixedClusterTest {
  private static final String COMMIT = "8e964719db0d2088d47a280a1dde3fefa1b31d6b";
  private static final ClusterStore RUTILE = store(StoreProgram.RUTILE, "8.5.0");
  private static final ClusterStore FIRST = store(StoreProgram.FIRST_RUTILE, "8.5.0");

  private static ClusterStore store(StoreProgram program, String version) {
    return new ClusterStore("store 4", program, version);
  }

  private static ClusterStore tikv(String version) {
    return store(StoreProgram.TIKV, version);
  }

  @Test
  void theProgramIsInferredFromGitHashAndEngineLabel() {
    assertThat(StoreProgram.of(Build.GIT_HASH, "")).isEqualTo(StoreProgram.RUTILE);
    assertThat(StoreProgram.of("", "")).isEqualTo(StoreProgram.FIRST_RUTILE);
    assertThat(StoreProgram.of(COMMIT, "")).isEqualTo(StoreProgram.TIKV);
    assertThat(StoreProgram.of("Unknown git hash", "tikv")).isEqualTo(StoreProgram.TIKV);
    assertThat(StoreProgram.of(COMMIT, "tiflash")).isEqualTo(StoreProgram.TIFLASH);
  }

  @Test
  void onlyKnownTikvReleasesCanShareAClusterWithRutile() {
    for (String version : new String[] {"6.5.0", "v7.5.3", "8.5.0", "9.0.0-beta.2"}) {
      assertThat(MixedCluster.incompatibility(RUTILE, tikv(version))).as(version).isEmpty();
      assertThat(MixedCluster.incompatibility(tikv(version), RUTILE)).as(version).isEmpty();
    }
    for (String version : new String[] {"6.4.9", "5.0.0", "10.0.0", "nightly", ""}) {
      Optional<String> reason =
          Optional.of(
              "store 4, which runs TiKV "
                  + version
                  + ": mixed clusters are supported only with TiKV 6.5.0 to 9.x");
      assertThat(MixedCluster.incompatibility(RUTILE, tikv(version))).isEqualTo(reason);
      assertThat(MixedCluster.incompatibility(tikv(version), RUTILE)).isEqualTo(reason);
    }
  }

  @Test
  void theFirstReleaseCannotShareAClusterWithTikv() {
    assertThat(MixedCluster.incompatibility(FIRST, tikv("8.5.0")))
        .isEqualTo(MixedCluster.incompatibility(tikv("8.5.0"), FIRST))
        .hasValueSatisfying(reason -> assertThat(reason).contains("must be upgraded"));
    assertThat(MixedCluster.incompatibility(RUTILE, FIRST)).isEmpty();
    assertThat(MixedCluster.incompatibility(FIRST, RUTILE)).isEmpty();
    assertThat(MixedCluster.incompatibility(tikv("5.0.0"), tikv("8.5.0"))).isEmpty();
    assertThat(MixedCluster.incompatibility(RUTILE, store(StoreProgram.TIFLASH, "5.0.0")))
        .isEmpty();
  }
}
