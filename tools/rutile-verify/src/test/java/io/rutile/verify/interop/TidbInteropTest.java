package io.rutile.verify.interop;

import static io.rutile.verify.workload.Connections.withRetries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.testing.FreePorts;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.process.Loopback;
import io.rutile.verify.workload.ClusterFollower;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the real TiDB, BR and TiCDC on three stores, while stores are killed.
 *
 * <pre>./mvnw -Pinterop verify -Drutile.tidb=PATH -Drutile.br=PATH [-Drutile.cdc=PATH]</pre>
 */
@Tag("interop")
class TidbInteropTest {
  private static final int STORES = 3;
  private static final long SEED = Long.getLong("rutile.seed", 1);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Pattern CHECKPOINT = Pattern.compile("\"checkpoint\":\\s*(\\d+)");
  private static final String FREQUENT_FLUSHES =
      """

      [cdc]
      min-ts-interval = "200ms"

      [log-backup]
      max-flush-interval = "2s"
      min-ts-interval = "500ms"
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void sqlAddIndexFeedAndPitrSurviveKilledStores() throws Exception {
    String full = "local://" + directory.resolve("full");
    String log = "local://" + directory.resolve("log");
    long restoredTs;
    List<String> expected;
    try (ClusterProcesses source = cluster("source", STORES);
        Tidb tidb = new Tidb(source, directory.resolve("source-tidb"));
        Connections kv = new Connections(source.pdEndpoint());
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        ClusterFollower feed = new ClusterFollower(kv.pd(), channels)) {
      Transfers.createAccounts(tidb);
      awaitReplicas(source);
      br(source, "log", "start", "--task-name=pitr", "--storage=" + log).finish();
      try (Transfers transfers = new Transfers(tidb, SEED);
          Program backup = br(source, "backup", "full", "--storage=" + full)) {
        killAndRestart(source, 0, transfers);
        backup.finish();
        FutureTask<List<String>> addIndex =
            new FutureTask<>(
                () -> tidb.run("ALTER TABLE bank.accounts ADD INDEX by_balance (balance)"));
        Thread.startVirtualThread(addIndex);
        killAndRestart(source, 1, transfers);
        addIndex.get();
      }
      expected = checkAccounts(tidb);
      restoredTs = withRetries(kv.db()::timestamp);
      tidb.run("DELETE FROM bank.accounts WHERE id % 2 = 0");
      checkFeed(feed, tidb, kv);
      await("the log checkpoint")
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(3))
          .until(() -> logCheckpoint(source) > restoredTs);
      br(source, "log", "stop", "--task-name=pitr").finish();
    }
    try (ClusterProcesses target = cluster("target", 1);
        Tidb tidb = new Tidb(target, directory.resolve("target-tidb"))) {
      br(
              target,
              "restore",
              "point",
              "--full-backup-storage=" + full,
              "--storage=" + log,
              "--restored-ts=" + restoredTs)
          .finish();
      await("the restored table")
          .atMost(TIMEOUT)
          .ignoreExceptionsInstanceOf(SQLException.class)
          .untilAsserted(() -> tidb.run("SELECT 1 FROM bank.accounts USE INDEX (by_balance)"));
      assertThat(checkAccounts(tidb)).isEqualTo(expected);
    }
  }

  @Test
  @EnabledIfSystemProperty(named = Program.CDC, matches = ".+")
  void ticdcReplicatesAcrossAKilledStore() throws Exception {
    String address = "127.0.0.1:" + FreePorts.next();
    Path home = directory.resolve("cdc");
    try (ClusterProcesses source = cluster("source", STORES);
        Tidb upstream = new Tidb(source, directory.resolve("source-tidb"));
        ClusterProcesses target = cluster("target", 1);
        Tidb downstream = new Tidb(target, directory.resolve("target-tidb"));
        Loopback http = new Loopback();
        Program cdc =
            new Program(
                Program.CDC,
                home,
                "server",
                "--pd=http://" + source.pdEndpoint(),
                "--addr=" + address,
                "--data-dir=" + home)) {
      await("TiCDC")
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .untilAsserted(() -> http.get(address, "/api/v2/health"));
      new Program(
              Program.CDC,
              home,
              "cli",
              "changefeed",
              "create",
              "--server=http://" + address,
              "--sink-uri=" + downstream.sinkUri())
          .finish();
      Transfers.createAccounts(upstream);
      awaitReplicas(source);
      try (Transfers transfers = new Transfers(upstream, SEED)) {
        killAndRestart(source, 0, transfers);
      }
      List<String> expected = upstream.run(Transfers.SUMMARY);
      await("the downstream")
          .atMost(TIMEOUT)
          .failFast(cdc::requireAlive)
          .ignoreExceptionsInstanceOf(SQLException.class)
          .until(() -> downstream.run(Transfers.SUMMARY), expected::equals);
    }
  }

  private ClusterProcesses cluster(String name, int stores) {
    return ClusterProcesses.start(directory.resolve(name), stores, 1, FREQUENT_FLUSHES);
  }

  private static void awaitReplicas(ClusterProcesses cluster) {
    try (Connections kv = new Connections(cluster.pdEndpoint())) {
      cluster.await("three replicas", () -> withRetries(() -> kv.isReplicated(STORES)));
    }
  }

  /** Kills a store, and restarts it once transfers have been committed without it. */
  private static void killAndRestart(ClusterProcesses cluster, int store, Transfers transfers) {
    cluster.kill(store);
    int before = transfers.committed();
    cluster.await("transfers without a store", () -> transfers.committed() > before + 20);
    cluster.restart(store);
    cluster.awaitServing();
  }

  /** Checks the total and the index, and returns the table's summary. */
  private static List<String> checkAccounts(Tidb tidb) throws SQLException {
    String total = String.valueOf(Transfers.ACCOUNTS * Transfers.OPENING_BALANCE);
    tidb.run("ADMIN CHECK TABLE bank.accounts");
    assertThat(tidb.run("SELECT SUM(balance) FROM bank.accounts FORCE INDEX (by_balance)"))
        .containsExactly(total);
    List<String> summary = tidb.run(Transfers.SUMMARY);
    assertThat(summary).startsWith(String.valueOf(Transfers.ACCOUNTS), total);
    return summary;
  }

  /** Checks that the change feed has delivered exactly the table's rows. */
  private static void checkFeed(ClusterFollower feed, Tidb tidb, Connections kv)
      throws SQLException {
    long table =
        Long.parseLong(
            tidb.run(
                    "SELECT tidb_table_id FROM information_schema.tables"
                        + " WHERE table_schema = 'bank' AND table_name = 'accounts'")
                .getFirst());
    long now = withRetries(kv.db()::timestamp);
    await("the feed's resolved ts").atMost(TIMEOUT).until(() -> feed.resolved() >= now);
    Map<ByteString, Row> changes = feed.take(now);
    byte[] start = tableKey(table, "_r");
    changes.keySet().removeIf(key -> !key.startsWith(ByteString.copyFrom(start)));
    changes.values().removeIf(row -> row.getOpType() != Row.OpType.PUT);
    List<KeyValue> rows =
        withRetries(() -> kv.db().snapshot(now).scan(Range.prefix(Bytes.of(start))).toList());
    assertThat(rows).hasSize(Transfers.ACCOUNTS / 2).hasSameSizeAs(changes.keySet());
    for (KeyValue row : rows) {
      assertThat(changes.get(ByteString.copyFrom(row.key().toByteArray())).getValue().toByteArray())
          .isEqualTo(row.value().toByteArray());
    }
    assertThat(feed.violations()).isEmpty();
  }

  private static byte[] tableKey(long table, String suffix) {
    return ByteBuffer.allocate(1 + Long.BYTES + suffix.length())
        .put((byte) 't')
        .putLong(table ^ Long.MIN_VALUE)
        .put(ByteString.copyFromUtf8(suffix).asReadOnlyByteBuffer())
        .array();
  }

  private long logCheckpoint(ClusterProcesses cluster) throws IOException, InterruptedException {
    Matcher found = CHECKPOINT.matcher(br(cluster, "log", "status", "--json").finish());
    return found.find() ? Long.parseLong(found.group(1)) : 0;
  }

  /** A BR built from source has no version number, so its version check is off. */
  private Program br(ClusterProcesses cluster, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addAll(
        List.of("--pd=" + cluster.pdEndpoint(), "--log-file=br.log", "--check-requirements=false"));
    return new Program(Program.BR, directory.resolve("br"), command.toArray(String[]::new));
  }
}
