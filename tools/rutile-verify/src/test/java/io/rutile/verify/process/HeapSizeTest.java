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
  private static final String[] FEW_CORES_OPTIONS = {
    "FreqInlineSize", "InlineSmallCode", "Tier2InvokeNotifyFreqLog", "Tier2BackedgeNotifyFreqLog"
  };
  private static final String[] SMALL_HEAP_OPTIONS = {
    "-XX:NewSize",
    "InitialRAMPercentage",
    "GCTimeRatio",
    "G1ExpandByPercentOfAvailable",
    "G1MaxNewSizePercent",
    "MinHeapFreeRatio",
    "MaxHeapFreeRatio",
    "G1UseAdaptiveIHOP",
    "InitiatingHeapOccupancyPercent"
  };

  @TempDir Path directory;

  private String javaOptions(String config, String heap) throws IOException {
    return javaOptions(config, heap, "2");
  }

  private String javaOptions(String config, String heap, String cores) throws IOException {
    Path file = Files.writeString(directory.resolve("my tikv.toml"), config);
    return run(List.of("tikv-server", "--config", file.toString()), printingOptions(heap, cores));
  }

  /** Runs a copy of the launcher that reads /proc and /sys/fs from the test's directory. */
  private String javaOptionsOn(int cores, long gib, String config, String heap) throws IOException {
    write("proc/meminfo", "MemTotal: " + (gib << 20) + " kB");
    write("proc/self/cgroup", "4:memory:/pod/store\n2:cpu,cpuacct:/pod/store\n0::/pod/store");
    Path original = RutileProcess.launcher();
    String script = Files.readString(original).replaceAll("/proc/|/sys/fs/", directory + "$0");
    Path launcher = write("bin/rutile", script);
    Path findJdk =
        write("bin/find-jdk", "#!/bin/sh\necho '" + System.getProperty("java.home") + "'");
    assertThat(launcher.toFile().setExecutable(true) && findJdk.toFile().setExecutable(true))
        .isTrue();
    return run(
        launcher,
        List.of("tikv-server", "--config", write("tikv.toml", config).toString()),
        printingOptions(heap, String.valueOf(cores)));
  }

  private Path write(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text + "\n");
  }

  /** The core count is passed in OMP_NUM_THREADS, which nproc honors. */
  private static Map<String, String> printingOptions(String heap, String cores) {
    return Map.of(
        "RUTILE_HEAP",
        heap,
        "OMP_NUM_THREADS",
        cores,
        RutileProcess.JAVA_OPTIONS,
        "-XX:+PrintCommandLineFlags -version");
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
  void youngGenerationScalesWithCoresAndIsCappedByMemory(int cores, String limit, long mib)
      throws IOException {
    assertThat(javaOptionsOn(cores, 16, "memory-usage-limit = '" + limit + "'", ""))
        .contains("-XX:NewSize=" + (mib << 20));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void onlyAMachineWithFewCoresLimitsTheJitCompiler() throws IOException {
    assertThat(javaOptionsOn(4, 64, "", "")).contains(FEW_CORES_OPTIONS);
    assertThat(javaOptionsOn(5, 8, "", ""))
        .contains(SMALL_HEAP_OPTIONS)
        .doesNotContain(FEW_CORES_OPTIONS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "1g"})
  @EnabledOnOs(OS.LINUX)
  void onlyAMachineWithLittleMemoryKeepsTheHeapSmall(String heap) throws IOException {
    assertThat(javaOptionsOn(16, 32, "", heap)).contains(SMALL_HEAP_OPTIONS);
    assertThat(javaOptionsOn(16, 33, "", heap))
        .contains(heap.isEmpty() ? "-XX:MaxRAMPercentage=25" : "-XX:MaxHeapSize=" + (1 << 30))
        .contains("-XX:MaxTenuringThreshold=2", "-XX:+UseCompactObjectHeaders")
        .doesNotContain(SMALL_HEAP_OPTIONS);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void theMemoryLimitDecidesWhetherTheHeapIsKeptSmall() throws IOException {
    assertThat(javaOptionsOn(16, 256, "memory-usage-limit = '8GB'", ""))
        .contains(SMALL_HEAP_OPTIONS);
    assertThat(javaOptionsOn(16, 256, "memory-usage-limit = '40GB'", ""))
        .contains("-XX:MaxHeapSize=" + (10L << 30))
        .doesNotContain(SMALL_HEAP_OPTIONS);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aCgroupV2LimitMakesALargeMachineSmall() throws IOException {
    write("sys/fs/cgroup/pod/store/cpu.max", "max 100000");
    write("sys/fs/cgroup/pod/store/memory.max", "max");
    assertOnlyLimitsMakeALargeMachineSmall(
        Map.of("pod/cpu.max", "250000 100000", "pod/memory.max", "8589934592"));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aCgroupV1LimitMakesALargeMachineSmall() throws IOException {
    write("sys/fs/cgroup/cpu/pod/cpu.cfs_quota_us", "-1");
    write("sys/fs/cgroup/cpu/pod/cpu.cfs_period_us", "100000");
    assertOnlyLimitsMakeALargeMachineSmall(
        Map.of(
            "cpu/pod/store/cpu.cfs_quota_us", "150000",
            "cpu/pod/store/cpu.cfs_period_us", "50000",
            "memory/pod/store/memory.limit_in_bytes", "8589934592"));
  }

  /** The limits must amount to three cores. */
  private void assertOnlyLimitsMakeALargeMachineSmall(Map<String, String> limits)
      throws IOException {
    assertThat(javaOptionsOn(64, 256, "", ""))
        .contains("Runtime Environment")
        .doesNotContain(FEW_CORES_OPTIONS)
        .doesNotContain(SMALL_HEAP_OPTIONS);
    for (Map.Entry<String, String> limit : limits.entrySet()) {
      write("sys/fs/cgroup/" + limit.getKey(), limit.getValue());
    }
    assertThat(javaOptionsOn(64, 256, "", ""))
        .contains(FEW_CORES_OPTIONS)
        .contains("-XX:NewSize=" + (3 * 24 << 20));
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
    return run(RutileProcess.launcher(), arguments, environment);
  }

  private String run(Path launcher, List<String> arguments, Map<String, String> environment)
      throws IOException {
    Path log = Files.createTempFile(directory, "launcher", ".log");
    try (RutileProcess process = RutileProcess.launch(launcher, log, arguments, environment)) {
      process.await();
      return process.output();
    }
  }
}
