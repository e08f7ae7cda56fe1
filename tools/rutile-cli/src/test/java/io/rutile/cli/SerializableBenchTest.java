package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.testing.OneNode;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SerializableBenchTest {
  @Test
  @Tag("night")
  void everyCallerCommitsInEveryWorkload(@TempDir Path directory) {
    CommandRun run;
    try (OneNode cluster = OneNode.start(directory, Map.of())) {
      String options = " --callers 4 --warmup 0 --rounds 1 --round-millis 100";
      run = CommandRun.of(("bench serializable --pd " + cluster.endpoint() + options).split(" "));
    }

    assertThat(run.exitCode()).as(run.err()).isZero();
    assertThat(run.out().lines().filter(line -> line.contains("% of 2PC")))
        .hasSize(3)
        .allMatch(line -> line.matches(".*each caller committed [1-9].*"));
  }

  @Test
  void aRunNeedsCallers() {
    CommandRun run = CommandRun.of("bench", "serializable", "--callers", "0");

    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("must be positive");
  }
}
