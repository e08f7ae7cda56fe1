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

/** Which heap the launcher gives a store. */
class HeapSizeTest {
  @TempDir Path directory;

  private String javaOptions(String config, String heap) throws IOException {
    return javaOptions(config, heap, "2");
  }

  private String javaOptions(String config, String heap, String cores) throws IOException {
    Path file = Files.writeString(directory.resolve("my tikv.toml"), config);
    try (RutileProcess process =
        RutileProcess.launch(
            directory.resolve("log"),
            List.of("tikv-server", "--config", file.toString()),
            Map.of(
                "RUTILE_HEAP",
                heap,
                "OMP_NUM_THREADS",
                cores,
                RutileProcess.JAVA_OPTIONS,
                "-XX:+PrintCommandLineFlags -version"))) {
      process.await();
      return process.output();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "memory-usage-limit = \"1.5GiB\"\n",
        "\uFEFFmemory-usage-limit='1536MB' # of 4GB\r\n",
        "# memory-usage-limit = \"1GB\"\n  \"memory-usage-limit\" = 1_610_612_736"
      })
  void itIsAQuarterOfTheMemoryLimit(String config) throws IOException {
    assertThat(javaOptions(config, "")).contains("-XX:MaxHeapSize=" + (384 << 20));
  }

  @ParameterizedTest
  @CsvSource({"2, 2GB, 48", "8, 1GB, 64", "32, 2GB, 128"})
  @EnabledOnOs(OS.LINUX)
  void theYoungGenerationFollowsTheCoresWithinTheMemory(String cores, String limit, long mib)
      throws IOException {
    // nproc obeys this variable.
    assertThat(javaOptions("memory-usage-limit = '" + limit + "'", "", cores))
        .contains("-XX:NewSize=" + (mib << 20));
  }

  @Test
  void aLimitAboveTheMemoryIsNone() throws IOException {
    assertThat(javaOptions("memory-usage-limit = \"900TB\"", ""))
        .contains("-XX:MaxRAMPercentage=25");
  }

  @Test
  void whatTheOperatorSetsStands() throws IOException {
    assertThat(javaOptions("memory-usage-limit = \"1.5GB\"", "128m"))
        .contains("-XX:MaxHeapSize=" + (128 << 20))
        .doesNotContain("NewSize");
  }
}
