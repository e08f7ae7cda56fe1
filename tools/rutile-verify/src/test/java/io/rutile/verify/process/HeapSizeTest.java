package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the heap size and other JVM options that the launcher gives a store. */
class HeapSizeTest {
  @TempDir Path directory;

  private String javaOptions(String config, String heap) throws IOException {
    return javaOptions(config, heap, "2");
  }

  private String javaOptions(String config, String heap, String cores) throws IOException {
    Path file = Files.writeString(directory.resolve("my tikv.toml"), config);
    return run(
        List.of("tikv-server", "--config", file.toString()),
        Map.of(
            "RUTILE_HEAP",
            heap,
            "OMP_NUM_THREADS",
            cores,
            RutileProcess.JAVA_OPTIONS,
            "-XX:+PrintCommandLineFlags -version"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "memory-usage-limit = \"1.5GiB\"\n",
        "\uFEFFmemory-usage-limit='1536MB' # of 4GB\r\n",
        "# memory-usage-limit = \"1GB\"\n  \"memory-usage-limit\" = 1_610_612_736"
      })
  void theHeapIsAQuarterOfTheMemoryLimit(String config) throws IOException {
    assertThat(javaOptions(config, "")).contains("-XX:MaxHeapSize=" + (384 << 20));
  }

  @ParameterizedTest
  @CsvSource({"2, 2GB, 48", "8, 1GB, 64", "32, 2GB, 128"})
  @EnabledOnOs(OS.LINUX)
  void youngGenerationScalesWithCoresAndIsCappedByMemory(String cores, String limit, long mib)
      throws IOException {
    // The core count is passed in OMP_NUM_THREADS, which nproc honors.
    assertThat(javaOptions("memory-usage-limit = '" + limit + "'", "", cores))
        .contains("-XX:NewSize=" + (mib << 20));
  }

  @Test
  void aLimitAboveSystemMemoryIsIgnored() throws IOException {
    assertThat(javaOptions("memory-usage-limit = \"900TB\"", ""))
        .contains("-XX:MaxRAMPercentage=25");
  }

  @ParameterizedTest
  @ValueSource(strings = {"256m", "262144K", "268435456"})
  void rutileHeapChangesOnlyTheSize(String heap) throws IOException {
    assertThat(javaOptions("memory-usage-limit = '2GB'", heap, "32"))
        .contains("-XX:MaxHeapSize=" + (256 << 20))
        .isEqualTo(javaOptions("memory-usage-limit = '1GB'", "", "32"));
  }

  @Test
  void unknownJvmOptionsAreIgnoredOnlyOnLaterJdks() throws IOException {
    assertThat(startOn("25.0.1")).contains("Unrecognized VM option 'Dropped'");
    assertThat(startOn("26")).contains("Runtime Environment").doesNotContain("Unrecognized");
  }

  /** Runs the launcher on this JDK, which claims to have the given version. */
  private String startOn(String version) throws IOException {
    Path jdk = Files.createDirectory(directory.resolve(version));
    Path bin = Files.createDirectory(jdk.resolve("bin"));
    for (String tool : List.of("java", "javac")) {
      Files.createSymbolicLink(
          bin.resolve(tool), Path.of(System.getProperty("java.home"), "bin", tool));
    }
    Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
    return run(
        List.of("tikv-server"),
        Map.of(
            "RUTILE_JAVA_HOME",
            jdk.toString(),
            RutileProcess.JAVA_OPTIONS,
            "-XX:+Dropped -version"));
  }

  private String run(List<String> arguments, Map<String, String> environment) throws IOException {
    Path log = Files.createTempFile(directory, "launcher", ".log");
    try (RutileProcess process = RutileProcess.launch(log, arguments, environment)) {
      process.await();
      return process.output();
    }
  }
}
