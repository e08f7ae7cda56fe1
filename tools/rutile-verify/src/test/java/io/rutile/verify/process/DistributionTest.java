package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DistributionTest {
  private static final String HOME = "tools/rutile-cli/target/rutile";
  private static final Instant BUILT = Instant.now().plusSeconds(3600);

  @TempDir Path checkout;

  @BeforeEach
  void build() throws IOException {
    write("tools/rutile-cli/src/main/dist/bin/rutile", "launcher", -2);
    write("store/rutile-txn/target/classes/Latches.class", "", -2);
    write(HOME + "/bin/rutile", "launcher", -1);
    write(HOME + "/lib/rutile-txn-1.2.3-SNAPSHOT.jar", "", -1);
    write(HOME + "/built", "", 0);
  }

  @Test
  void distributionStaysCurrentWhenOtherModulesOrTestsChange() throws IOException {
    write("tools/rutile-verify/target/classes/ClusterSim.class", "", 1);
    write("store/rutile-txn/target/test-classes/LatchesTest.class", "", 1);
    assertThat(Distribution.requireCurrent(checkout)).isEqualTo(checkout.resolve(HOME));
  }

  @Test
  void aClassThatWasCompiledLaterIsRejected() throws IOException {
    write("store/rutile-txn/target/classes/Latches.class", "", 1);
    assertRejected("Latches.class");
  }

  @Test
  void aChangedLauncherIsRejected() throws IOException {
    write("tools/rutile-cli/src/main/dist/bin/rutile", "changed", 1);
    assertRejected("dist/bin/rutile");
  }

  @Test
  void anUnfinishedBuildIsRejected() throws IOException {
    Files.delete(checkout.resolve(HOME + "/built"));
    assertRejected("not built");
  }

  private void assertRejected(String reason) {
    assertThatThrownBy(() -> Distribution.requireCurrent(checkout))
        .hasMessageContainingAll(reason, "bin/test");
  }

  private void write(String path, String content, int secondsAfterBuild) throws IOException {
    Path file = checkout.resolve(path);
    Files.createDirectories(file.getParent());
    Files.writeString(file, content);
    Files.setLastModifiedTime(file, FileTime.from(BUILT.plusSeconds(secondsAfterBuild)));
  }
}
