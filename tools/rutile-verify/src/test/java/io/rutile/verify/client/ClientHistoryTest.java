package io.rutile.verify.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.FirstSeed;
import io.rutile.base.testing.FreePorts;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.workload.CommitMode;
import io.rutile.verify.workload.Connections;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks random histories of the Java client's API with the history checkers. {@code
 * -Drutile.seconds} sets the duration of a history, and {@code -Drutile.seed} replays its random
 * choices.
 */
@Tag("night")
class ClientHistoryTest {
  /** Long enough for GC, which a store runs every ten seconds. */
  private static final Duration DURATION = Duration.ofSeconds(Long.getLong("rutile.seconds", 25));

  private static final int MAX_SPLITS = 3;
  private static final int STORES = 3;

  /** The prefix of transactional keys in the default keyspace. */
  private static final String KEYSPACE = "x\0\0\0";

  /** API V2 stores accept TiDB's keys without a keyspace. */
  private static final String TABLE_KEY = "t";

  private final long seed = FirstSeed.get();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void historiesAreCorrectUnderLostMessagesSplitsFastClocksAndGc() throws Exception {
    String address = "127.0.0.1:" + FreePorts.next();
    try (FlakyProxy proxy = new FlakyProxy(address, seed);
        OneNode cluster = OneNode.start(directory, proxy.storeSettings());
        ClientHistory history =
            new ClientHistory(cluster.pd.clientUrl(), cluster.pdClient(), true, seed)) {
      Set<String> splits = new HashSet<>();
      history.repeat(random -> {
        ClientHistory.pause(Duration.ofMillis(random.nextInt(1500)));
        if (random.nextInt(3) == 0 && splits.size() < MAX_SPLITS) {
          String key = RecordedTxn.KEYS.get(random.nextInt(RecordedTxn.KEYS.size()));
          splits.add(key);
          cluster.split(KEYSPACE + key, false);
        } else {
          readAtFutureTs(cluster, random);
        }
      });
      proxy.setFailing(true);
      history.run(DURATION, requiredEvents());
      proxy.setFailing(false);
      history.check();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("replay with -Drutile.seed=" + seed, e);
    }
  }

  /** Injects every fault once, in an order chosen by the seed. Even seeds have three PD members. */
  @Test
  void historiesAreCorrectThroughStoreFailoversAndPdFaults() throws Exception {
    Random random = new Random(seed);
    List<ClusterFault> faults = new ArrayList<>(List.of(ClusterFault.values()));
    Collections.shuffle(faults, random);
    String settings = "[gc]\nenable-compaction-filter = false\n";
    try (ClusterProcesses cluster =
            ClusterProcesses.start(directory, STORES, seed % 2 == 0 ? 3 : 1, settings);
        Connections connections = new Connections(cluster.pdEndpoints())) {
      cluster.await("three replicas", () -> connections.isReplicated(STORES));
      cluster.await("a split", () -> connections.split(encoded(RecordedTxn.KEYS.get(8))));
      String pd = String.join(",", cluster.pdEndpoints());
      try (ClientHistory history = new ClientHistory(pd, connections.pd(), false, seed)) {
        history.awaitProgress();
        for (ClusterFault fault : faults) {
          String key = RecordedTxn.KEYS.get(random.nextInt(RecordedTxn.KEYS.size()));
          int victim = Connections.withRetries(() -> leader(cluster, connections, encoded(key)));
          System.out.println(
              "RESULT client history fault " + fault + ", leader on store " + victim);
          fault.inject(cluster, victim, history::awaitProgress);
        }
        history.run(
            Duration.ZERO, Set.of("SnapshotTooOldException", "transfer", "swap", "raw batch"));
        history.check();
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("replay with -Drutile.seed=" + seed + "; logs in " + directory, e);
    }
  }

  private static int leader(ClusterProcesses cluster, Connections connections, byte[] key) {
    cluster.await("a leader", () -> connections.leaderStoreOf(key).isPresent());
    long storeId = connections.leaderStoreOf(key).orElseThrow();
    return IntStream.range(0, STORES)
        .filter(store -> connections.storeIdByAddress(cluster.address(store)) == storeId)
        .findFirst()
        .orElseThrow();
  }

  private static byte[] encoded(String key) {
    return KeyCodec.encode(key.getBytes(UTF_8));
  }

  private static Set<String> requiredEvents() {
    Set<String> requiredEvents =
        new HashSet<>(
            Set.of(
                "ConflictException",
                "KeyExistsException",
                "SnapshotTooOldException",
                "transfer in doubt, committed",
                "transfer in doubt, aborted",
                "retry after UnavailableException",
                "swap",
                "TTL",
                "raw batch"));
    CommitMode.ALL.forEach(mode -> requiredEvents.add("commit in " + mode));
    return requiredEvents;
  }

  /** Reads at a future timestamp, like a program with a fast clock. */
  private static void readAtFutureTs(OneNode cluster, Random random) {
    long leadMillis = random.nextInt(8) == 0 ? 1500 : random.nextInt(200);
    GetRequest.Builder get =
        GetRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(TABLE_KEY))
            .setVersion(cluster.db().timestamp() + TimeStamp.compose(leadMillis, 0));
    cluster.send(Bytes.of(TABLE_KEY), Rpc.GET, context -> get.setContext(context).build());
  }
}
