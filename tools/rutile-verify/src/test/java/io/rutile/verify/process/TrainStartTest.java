package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how {@code bin/train-start} reports its outcome, with a script in place of the launcher.
 */
class TrainStartTest {
  private static final String WRITE_CACHE =
      "[ -z \"$RUTILE_JAVA_OPTS\" ] || echo cache >\"${RUTILE_JAVA_OPTS#*=}\"";
  private static final String SERVE = WRITE_CACHE + "; echo Ctrl-C stops it.; exec sleep 600";

  @TempDir Path home;

  @Test
  void successIsSilent() throws Exception {
    assertThat(train(SERVE, WRITE_CACHE, 0)).isEmpty();
    assertThat(home.resolve("lib/start.aot")).exists();
    assertThat(home.resolve("lib/tools.aot")).exists();
  }

  @Test
  void failedPlaygroundIsReported() throws Exception {
    assertThat(train("echo disk is full; exit 1", WRITE_CACHE, 1))
        .contains("the playground exited while starting", "disk is full");
  }

  @Test
  void failedLoadIsReported() throws Exception {
    assertThat(train(SERVE, "echo request timed out; exit 1", 1))
        .contains("the training failed", "request timed out");
  }

  @Test
  void emptyCacheIsNotInstalled() throws Exception {
    assertThat(train(SERVE.replace("echo cache", ":"), WRITE_CACHE, 1))
        .contains("the training failed");
    assertThat(home.resolve("lib/start.aot")).doesNotExist();
  }

  /** Returns the output of a training in which the given scripts stand in for the commands. */
  private String train(String playground, String rehearse, int exitCode)
      throws IOException, InterruptedException {
    Files.createFile(Files.createDirectory(home.resolve("lib")).resolve("rutile.jar"));
    Path bin = Files.createDirectory(home.resolve("bin"));
    Path script = bin.resolve("train-start");
    Files.copy(RutileProcess.launcher().resolveSibling("train-start"), script);
    Path launcher = bin.resolve("rutile");
    Files.writeString(
        launcher,
        "#!/bin/sh\nif [ $1 = playground ]; then " + playground + "; else " + rehearse + "; fi\n");
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    Process process = new ProcessBuilder(script.toString()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }
}
