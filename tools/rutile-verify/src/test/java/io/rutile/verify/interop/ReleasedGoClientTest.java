package io.rutile.verify.interop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.verify.interop.GoCommits.Outcome;
import io.rutile.verify.interop.GoCommits.Report;
import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.process.Links;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * client-go v2.0.7 commits during failovers, with each commit protocol and both transports, and
 * every outcome that it reports must agree with the data. Needs {@code go} on the PATH.
 */
@Tag("night")
class ReleasedGoClientTest {
  private static final int STORES = 3;
  private static final String PREFIX = "commits/";
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(60);

  /**
   * With these timers, a leader keeps proposing for long enough after a fault that the paused
   * requests reach it.
   */
  private static final String TIMERS =
      """
      raft-election-timeout-ticks = 100
      store-liveness-timeout = "3s"
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void reportedOutcomesAgreeWithTheData() throws Exception {
    Path program = GoCommits.build(directory);
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, STORES, 1, TIMERS);
        Connections connections = new Connections(cluster.pdEndpoint());
        GoCommits batch = new GoCommits(program, cluster.pdEndpoint(), false);
        GoCommits unary = new GoCommits(program, cluster.pdEndpoint(), true)) {
      cluster.await("three replicas", () -> connections.isReplicated(STORES));
      Rounds rounds = new Rounds(cluster, connections, List.of(batch, unary));

      assertThat(rounds.run("healthy", LONG_TIMEOUT, _ -> {})).containsOnly(Outcome.COMMITTED);
      // The followers get the entries, which commit after the clients have given up.
      assertThat(
              rounds.run(
                  "no-quorum",
                  SHORT_TIMEOUT,
                  leader -> stall(cluster, (from, _) -> from != leader)))
          .contains(Outcome.UNDETERMINED);
      // The followers get the entries and elect a leader, to which the clients resend them.
      assertThat(
              rounds.run("deaf", LONG_TIMEOUT, leader -> stall(cluster, (_, to) -> to == leader)))
          .contains(Outcome.COMMITTED)
          .doesNotContain(Outcome.UNDETERMINED);
      assertThat(rounds.run("killed", LONG_TIMEOUT, cluster::kill))
          .contains(Outcome.COMMITTED)
          .doesNotContain(Outcome.UNDETERMINED);
    }
  }

  private static void stall(ClusterProcesses cluster, BiPredicate<Integer, Integer> links) {
    for (int from = 0; from < STORES; from++) {
      for (int to = 0; to < STORES; to++) {
        if (from != to && links.test(from, to)) {
          cluster.link(from, to, Links.State.STALL);
        }
      }
    }
  }

  private record Rounds(
      ClusterProcesses cluster, Connections connections, List<GoCommits> clients) {
    /**
     * Commits during a fault, heals the links, and checks the reports against the data.
     *
     * @param fault injects the fault, given the index of the leader's store
     */
    List<Outcome> run(String name, Duration backoff, IntConsumer fault) throws IOException {
      for (GoCommits client : clients) {
        client.begin(PREFIX + name, backoff);
      }
      fault.accept(leader());
      for (GoCommits client : clients) {
        client.resume();
      }
      List<Report> reports = new ArrayList<>();
      for (GoCommits client : clients) {
        reports.addAll(client.awaitReports());
      }
      cluster.healLinks();
      assertThat(reports).filteredOn(report -> !agreesWithData(report)).isEmpty();
      return reports.stream().map(Report::outcome).toList();
    }

    private boolean agreesWithData(Report report) {
      List<Bytes> keys = Stream.of("/1", "/2").map(key -> Bytes.of(report.key() + key)).toList();
      int written = Connections.withRetries(() -> connections.db().snapshot().getAll(keys).size());
      return switch (report.outcome()) {
        case COMMITTED -> written == keys.size();
        case FAILED -> written == 0;
        case UNDETERMINED -> written == 0 || written == keys.size();
      };
    }

    private int leader() {
      long storeId = connections.leaderStoreOf(PREFIX.getBytes(UTF_8)).orElseThrow();
      return IntStream.range(0, STORES)
          .filter(store -> connections.storeIdByAddress(cluster.address(store)) == storeId)
          .findFirst()
          .orElseThrow();
    }
  }
}
