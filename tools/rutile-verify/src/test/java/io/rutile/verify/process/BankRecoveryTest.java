package io.rutile.verify.process;

import static io.rutile.verify.workload.Connections.withRetries;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.FirstSeed;
import io.rutile.cli.Main;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Transaction;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.workload.BankWorkload;
import io.rutile.verify.workload.ClusterFollower;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a full backup and a log backup of a bank workload while stores are killed one at a time.
 * After a restore into an empty cluster, the data must match at each sampled timestamp. A change
 * feed that ran meanwhile must have missed nothing.
 */
@Tag("night")
class BankRecoveryTest {
  private static final int STORES = 3;
  private static final int SAMPLES = 20;
  private static final int KILLS = 3;

  /** Enough data for the backup to take a few seconds at its rate limit of 1 MB/s. */
  private static final int ROWS = 2_000;

  private static final int ROW_BYTES = 1_000;
  private static final int BATCH_ROWS = 500;
  private static final String SHORT_INTERVALS =
      """

      [cdc]
      min-ts-interval = "200ms"

      [log-backup]
      max-flush-interval = "2s"
      min-ts-interval = "200ms"
      """;

  private final long seed = FirstSeed.get();
  private final SplittableRandom random = new SplittableRandom(seed);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void everySampledTimestampIsRestored() throws Exception {
    String full = directory.resolve("full").toString();
    String log = directory.resolve("log").toString();
    Map<Long, Map<String, String>> samples = new HashMap<>();
    try (ClusterProcesses cluster =
            ClusterProcesses.start(directory.resolve("bank"), STORES, 1, SHORT_INTERVALS);
        Connections connections = new Connections(cluster.pdEndpoint());
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        ClusterFollower follower = new ClusterFollower(connections.pd(), channels);
        ExecutorService command = Executors.newSingleThreadExecutor()) {
      cluster.await("three replicas", () -> withRetries(() -> connections.replicated(STORES)));
      for (byte[] key : Keys.SPLITS) {
        cluster.await("a split", () -> withRetries(() -> connections.split(KeyCodec.encode(key))));
      }
      fill(connections);
      BankWorkload bank = new BankWorkload(connections, "bank");
      bank.start(seed);
      run(cluster.pdEndpoint(), "log-backup", "start", log);
      Future<String> backup =
          command.submit(() -> run(cluster.pdEndpoint(), "backup", full, "--ratelimit", "1"));
      do {
        killOne(cluster);
      } while (!backup.isDone());
      long backedUp = timestamp(backup.get());
      List<Long> timestamps = new ArrayList<>(List.of(backedUp));
      for (int i = 1; i < SAMPLES; i++) {
        if (i % (SAMPLES / KILLS) == 0) {
          killOne(cluster);
        }
        int moves = bank.moves();
        cluster.await("money moves", () -> bank.moves() > moves);
        timestamps.add(withRetries(connections.db()::timestamp));
      }
      BankWorkload.Result result = bank.end();
      assertThat(result.wrong()).as("seed %d", seed).isEmpty();
      long last = withRetries(connections.db()::timestamp);
      cluster.await(
          "the log is complete",
          () -> timestamp(run(cluster.pdEndpoint(), "log-backup", "status")) >= last);
      cluster.await("the change feed catches up", () -> follower.resolved() >= last);
      long resolved = follower.resolved();
      assertThat(followed(follower.take(resolved))).isEqualTo(content(connections, resolved));
      assertThat(follower.wrong()).as("seed %d", seed).isEmpty();
      for (long sampleTs : timestamps) {
        samples.put(sampleTs, content(connections, sampleTs));
      }
    }
    try (OneNode target = OneNode.start(directory.resolve("target"), Map.of());
        Connections connections = new Connections(target.pd.clientUrl())) {
      run(target.pd.clientUrl(), "restore", full, "--log", log);
      samples.forEach((sampleTs, content) ->
          assertThat(content(connections, sampleTs))
              .as("seed %d at %d", seed, sampleTs)
              .hasSizeGreaterThan(ROWS)
              .isEqualTo(content));
    }
  }

  /** Waits for the store to recover before returning, so that every region keeps a majority. */
  private void killOne(ClusterProcesses cluster) {
    int store = random.nextInt(STORES);
    cluster.kill(store);
    cluster.restart(store);
    cluster.awaitServing();
  }

  private void fill(Connections connections) {
    for (int from = 0; from < ROWS; from += BATCH_ROWS) {
      Map<byte[], byte[]> rows = new HashMap<>();
      for (int i = from; i < from + BATCH_ROWS; i++) {
        byte[] value = new byte[ROW_BYTES];
        random.nextBytes(value);
        rows.put(("bhpw".charAt(i % 4) + "/row/" + i).getBytes(StandardCharsets.UTF_8), value);
      }
      long unused =
          withRetries(() -> {
            Transaction transaction = connections.db().begin();
            rows.forEach((key, value) -> transaction.put(Bytes.of(key), Bytes.of(value)));
            return transaction.commit();
          });
    }
  }

  private static Map<String, String> followed(Map<ByteString, Row> changes) {
    Map<String, String> found = new HashMap<>();
    changes.forEach((key, row) -> {
      if (row.getOpType() == Row.OpType.PUT) {
        found.put(key.toStringUtf8(), row.getValue().toString(StandardCharsets.ISO_8859_1));
      }
    });
    return found;
  }

  private static Map<String, String> content(Connections cluster, long timestamp) {
    Map<String, String> found = new HashMap<>();
    for (KeyValue pair :
        withRetries(() -> cluster.db().snapshot(timestamp).scan(Range.all()).toList())) {
      found.put(
          pair.key().toUtf8(), new String(pair.value().toByteArray(), StandardCharsets.ISO_8859_1));
    }
    return found;
  }

  /** Runs a command and returns its output. It retries if PD times out on a busy machine. */
  private static String run(String pd, String... words) {
    while (true) {
      StringWriter out = new StringWriter();
      StringWriter err = new StringWriter();
      List<String> all = new ArrayList<>(List.of(words));
      all.addAll(List.of("--pd", pd.replace("http://", "")));
      int code =
          Main.commandLine()
              .setOut(new PrintWriter(out))
              .setErr(new PrintWriter(err))
              .execute(all.toArray(String[]::new));
      if (code == 0) {
        return out.toString();
      }
      assertThat(err.toString()).containsAnyOf("no leader among PD members", "DEADLINE_EXCEEDED");
    }
  }

  /** Parses the timestamp in parentheses; 0 if there is none. */
  private static long timestamp(String printed) {
    int from = printed.indexOf('(') + 1;
    return from == 0 ? 0 : Long.parseLong(printed.substring(from, printed.indexOf(')')));
  }
}
