package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeapTrimmerTest {
  @TempDir Path directory;

  @Test
  void aBusyProcessShrinksAnOversizedHeapWithoutAFullGc() throws Exception {
    shrinks(0);
  }

  @Test
  void garbageInTheOldGenerationDoesNotKeepTheHeapLarge() throws Exception {
    shrinks(250);
  }

  private void shrinks(int deadMegabytes) throws Exception {
    Path log = directory.resolve("gc.log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseG1GC",
                "-Xmx512m",
                "-Xmn16m",
                "-XX:InitialHeapSize=512m",
                "-XX:MinHeapSize=32m",
                "-XX:G1PeriodicGCInterval=1000",
                "-XX:-G1UseAdaptiveIHOP",
                "-XX:InitiatingHeapOccupancyPercent=90",
                "-Xlog:gc",
                "-D" + HeapTrimmer.PROPERTY + "=true",
                "-cp",
                System.getProperty("java.class.path"),
                Busy.class.getName(),
                Integer.toString(deadMegabytes))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor(60, TimeUnit.SECONDS)).as("the heap shrank").isTrue();
      assertThat(process.exitValue()).isZero();
      assertThat(Files.readString(log)).contains("Periodic").doesNotContain("Pause Full");
    } finally {
      process.destroyForcibly();
    }
  }

  /** Allocates garbage until its heap has shrunk. */
  static final class Busy {
    static volatile byte[] garbage = {};
    static volatile byte[][] burst = {};

    private Busy() {}

    public static void main(String[] args) {
      burst = new byte[16 * Integer.parseInt(args[0])][64 << 10];
      HeapTrimmer.installIfEnabled();
      burst = new byte[0][];
      while (Runtime.getRuntime().totalMemory() > 256 << 20) {
        garbage = new byte[16];
      }
    }
  }
}
