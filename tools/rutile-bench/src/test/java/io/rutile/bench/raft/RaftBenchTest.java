package io.rutile.bench.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.log.LogConfig;
import io.rutile.base.log.Logging;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Timeout(120)
class RaftBenchTest {
  @BeforeAll
  static void quiet() {
    Logging.start(LogConfig.quiet());
  }

  @ParameterizedTest
  @ValueSource(strings = {"counting", "rocksdb"})
  void threeStoresAcknowledgeWritesOnEveryRegion(String machine) {
    RaftBench bench = new RaftBench();
    StringWriter out = new StringWriter();
    int code =
        new CommandLine(bench)
            .setOut(new PrintWriter(out, true))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(
                "--regions=5",
                "--warmup=0",
                "--duration=1",
                "--in-flight=16",
                "--state-machine=" + machine);
    assertThat(code).as(out.toString()).isZero();
    assertThat(out.toString())
        .contains("regions=5")
        .contains("failed=0")
        .doesNotContain("writesPerSecond=0 ")
        .contains("machine=" + machine);
  }
}
