package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.workload.BankWorkload;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import io.rutile.verify.workload.ListAppendWorkload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The bank and list-append checks, in every commit mode, while stores are killed and frozen. */
@Tag("night")
class ClientFaultTest {
  private static final int STORES = 3;
  private static final int COMMITS_PER_STEP = 3;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void historiesAreSnapshotIsolated() {
    long seed = FirstSeed.get();
    String settings = "[resolved-ts]\nadvance-ts-interval = \"500ms\"\n";
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, STORES, 1, settings);
        Connections connections = new Connections(cluster.pdEndpoint())) {
      cluster.await("three replicas", () -> connections.replicated(STORES));
      BankWorkload bank = new BankWorkload(connections, "bank");
      ListAppendWorkload lists = new ListAppendWorkload(connections.db(), "list");
      bank.start(seed);
      lists.start(seed);
      for (byte[] key : Keys.SPLITS) {
        cluster.await("a split", () -> connections.split(key));
      }
      for (int round = 0; round < Integer.getInteger("rutile.faults", 4); round++) {
        awaitCommitsInEveryMode(cluster, lists, bank);
        int victim = leader(cluster, connections, Keys.SPLITS.get(round % Keys.SPLITS.size()));
        if (round % 4 == 2) {
          cluster.pause(victim);
          awaitCommitsInEveryMode(cluster, lists, bank);
          cluster.resume(victim);
        } else {
          cluster.kill(victim);
          awaitCommitsInEveryMode(cluster, lists, bank);
          cluster.restart(victim);
        }
        cluster.awaitServing();
      }

      BankWorkload.Result money = bank.end();
      ListAppendWorkload.Result appends = lists.end();
      System.out.println("RESULT client faults " + money + " " + appends);
      assertThat(money.wrong()).as("seed %d", seed).isEmpty();
      assertThat(appends.anomalies()).as("seed %d", seed).isEmpty();
    }
  }

  private static void awaitCommitsInEveryMode(
      ClusterProcesses cluster, ListAppendWorkload lists, BankWorkload bank) {
    int appends = lists.fewestCommits() + COMMITS_PER_STEP;
    int moves = bank.moves() + COMMITS_PER_STEP;
    cluster.await(
        "commits", PATIENCE, () -> lists.fewestCommits() >= appends && bank.moves() >= moves);
  }

  static int leader(ClusterProcesses cluster, Connections connections, byte[] key) {
    cluster.await("a leader", () -> connections.leaderStoreOf(key).isPresent());
    long storeId = connections.leaderStoreOf(key).orElseThrow();
    return IntStream.range(0, STORES)
        .filter(store -> connections.storeAt(cluster.address(store)) == storeId)
        .findFirst()
        .orElseThrow();
  }
}
