package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.cli.testing.OneNode;
import io.rutile.client.Range;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OltpBenchTest {
  @Test
  @Tag("night")
  void everyWorkloadCompletesTransactions(@TempDir Path directory) {
    CommandRun run;
    try (OneNode cluster = OneNode.start(directory, Map.of())) {
      String options =
          " --rows 500 --regions 8 --threads 4 --warmup 1 --duration 1 --rounds 1 --floor";
      run = CommandRun.of(("bench oltp --pd small=" + cluster.endpoint() + options).split(" "));
    }

    assertThat(run.exitCode()).as(run.err()).isZero();
    List<String[]> rows = run.out().lines().skip(1).map(line -> line.split(" +")).toList();
    assertThat(rows)
        .filteredOn(row -> row[1].equals("small"))
        .extracting(row -> row[0])
        .containsExactly("point_select", "read_only", "read_write", "write_only", "hot_row");
    assertThat(rows).filteredOn(row -> row[1].equals("floor")).hasSize(5);
    assertThat(rows).allSatisfy(row -> assertThat(Double.parseDouble(row[2])).isPositive());
  }

  @Test
  @Tag("night")
  void aFailureNamesItsCluster(@TempDir Path directory) {
    CommandRun run;
    try (OneNode cluster = OneNode.start(directory, Map.of())) {
      run =
          CommandRun.of(
              "bench", "oltp", "point_select", "--no-load", "--pd", "empty=" + cluster.endpoint());
    }

    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.err()).startsWith("rutile: cluster empty: ");
  }

  @Test
  @Tag("night")
  void aLostStoreEndsTheRunWithOneLine(@TempDir Path directory) throws Exception {
    try (OneNode cluster = OneNode.start(directory, Map.of())) {
      String command = "bench oltp write_only --rows 100 --threads 2 --pd a=" + cluster.endpoint();
      var running = CompletableFuture.supplyAsync(() -> CommandRun.of(command.split(" ")));
      await()
          .until(() ->
              !cluster
                  .db()
                  .snapshot(cluster.db().timestamp())
                  .scan(Range.all())
                  .toList()
                  .isEmpty());

      cluster.store.close();

      CommandRun run = running.get();
      assertThat(run.exitCode()).isEqualTo(1);
      assertThat(run.err()).startsWith("rutile: cluster a: ").hasLineCount(1);
    }
  }

  @Test
  void missingClusterIsAUsageErrorWithAHint() {
    CommandRun run = CommandRun.of("bench", "oltp");

    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("name a cluster with --dist or --pd");
  }

  @Test
  void theCeilingNeedsADistribution(@TempDir Path empty) {
    CommandRun run = CommandRun.of("bench", "ceiling", empty.toString());

    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("has no bin/rutile");
  }

  @ParameterizedTest
  @CsvSource({
    "--pid a=x, --pid takes process IDs",
    "--regions -1, must not be negative",
    "--cacert ca.pem, Missing required argument",
    "--cacert ca.pem --cert cert.pem --key key.pem --floor, TLS cannot be used"
  })
  void badOptionsAreRejectedBeforeConnecting(String options, String message) {
    CommandRun run = CommandRun.of(("bench oltp --pd a=127.0.0.1:1 " + options).split(" "));

    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains(message);
  }

  @Test
  void reportsAMissingCertificate(@TempDir Path empty) {
    String missing = empty.resolve("missing.pem").toString();

    CommandRun run =
        CommandRun.of(
            "bench",
            "oltp",
            "--pd=a=127.0.0.1:1",
            "--cacert=" + missing,
            "--cert=" + missing,
            "--key=" + missing);

    assertThat(run.exitCode()).isNotZero();
    assertThat(run.err()).contains(missing).hasLineCount(1);
  }
}
