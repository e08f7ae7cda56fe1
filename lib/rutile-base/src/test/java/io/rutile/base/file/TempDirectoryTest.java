package io.rutile.base.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TempDirectoryTest {
  @TempDir Path directory;

  @Test
  void picksFirstUsableCandidateAndRemovesProbeFile() {
    Path created =
        TempDirectory.createExecutable("lib", List.of(directory.resolve("missing"), directory));
    assertThat(directory.toFile().listFiles()).containsExactly(created.toFile());
  }

  @Test
  void withoutAUsableCandidateTheErrorSaysWhatToDo() {
    Path missing = directory.resolve("missing");
    assertThatThrownBy(() -> TempDirectory.createExecutable("lib", List.of(missing)))
        .isInstanceOf(TempDirectory.UnusableException.class)
        .hasMessageContainingAll(missing.toString(), "noexec", "set TMPDIR");
  }

  @ParameterizedTest
  @ValueSource(strings = {"noexec", "ro"})
  @Tag("night")
  void aHardenedMountIsSkipped(String option) throws Exception {
    Path hardened = Files.createDirectory(directory.resolve("hardened"));
    assumeTrue(
        run("mount", "-t", "tmpfs", "-o", option, "none", hardened.toString()),
        "no permission to mount a file system");
    try {
      assertThat(TempDirectory.createExecutable("lib", List.of(hardened, directory)))
          .hasParent(directory);
    } finally {
      assertThat(run("umount", hardened.toString())).isTrue();
    }
  }

  private static boolean run(String... command) throws InterruptedException {
    try {
      return new ProcessBuilder(command).start().waitFor() == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
