package io.rutile.server.node;

import static io.rutile.client.internal.raw.RawOps.NO_TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.internal.raw.RawOps;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.Txn;
import io.rutile.client.internal.txn.TxnSettings;
import io.rutile.client.internal.txn.Txns;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.metapb.Region;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RawKV CDC in API V2. */
class RawFeedTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int KEYSPACE_BYTES = 4;

  @TempDir static Path directory;

  private static StoreGroup stores;
  private static ChannelPool channels;
  private static PdClient pd;

  @BeforeAll
  static void start() throws Exception {
    stores =
        new StoreGroup(
            directory,
            1,
            Map.of(
                "storage.api-version",
                "2",
                "storage.enable-ttl",
                "true",
                "cdc.min-ts-interval",
                "20ms"));
    channels = new ChannelPool(ChannelOptions.DEFAULT);
    pd = GrpcPdClient.connect(channels, List.of(stores.pd.endpoint()), Clock.system(), TIMEOUT);
  }

  @AfterAll
  static void stop() throws Exception {
    pd.close();
    channels.close();
    stores.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Builds a router directly, because the public client looks up keyspace names, which this PD
   * lacks.
   */
  private static Router router(Keyspace keyspace) {
    return new Router(new Cluster(channels, pd, Clock.system()), keyspace);
  }

  private static RawOps client(int keyspace) {
    return new RawOps(router(Keyspace.rawV2(keyspace)), TIMEOUT, false);
  }

  /** Subscribes to all keys from the start of a keyspace. */
  private static FeedReader subscribe(int keyspace, long since) {
    Region region = stores.regionOf(Bytes.EMPTY).getRegion();
    FeedReader reader = new FeedReader(stores.channel(stores.leaderStore(Bytes.EMPTY)));
    reader.request(
        ChangeDataRequest.newBuilder()
            .setRequestId(1)
            .setRegionId(region.getId())
            .setRegionEpoch(region.getRegionEpoch())
            .setStartKey(ByteString.copyFrom(KeyCodec.encode(Keyspace.rawV2(keyspace).prefix())))
            .setCheckpointTs(since)
            .setKvApi(ChangeDataRequest.KvAPI.RawKV)
            .build());
    return reader;
  }

  private static List<Row> rowsUntilNow(FeedReader reader) {
    long region = stores.regionOf(Bytes.EMPTY).getRegion().getId();
    long now = stores.pd.timestamp();
    await().atMost(TIMEOUT).until(() -> reader.resolvedTs(new FeedReader.Key(1, region)) >= now);
    return reader.rows(1, region).stream()
        .filter(row -> row.getType() != LogType.INITIALIZED)
        .toList();
  }

  private static String key(Row row) {
    return row.getKey().substring(KEYSPACE_BYTES).toStringUtf8();
  }

  @Test
  void deliversVersionsSinceTheCheckpointAndThenLiveWrites() {
    RawOps raw = client(9);
    raw.put(bytes("a"), bytes("known"), NO_TTL).join();
    long since;
    try (FeedReader reader = subscribe(9, 0)) {
      since = rowsUntilNow(reader).getLast().getCommitTs();
    }
    raw.put(bytes("a"), bytes("scanned"), 1000).join();
    writeUnrelatedKeys();
    try (FeedReader reader = subscribe(9, since)) {
      assertThat(rowsUntilNow(reader)).hasSize(1);
      writeUnrelatedKeys();
      raw.compareAndSwap(bytes("b"), Optional.empty(), bytes("swapped"), NO_TTL).join();
      raw.delete(bytes("a")).join();
      assertThat(rowsUntilNow(reader))
          .allMatch(
              row -> row.getType() == LogType.COMMITTED && row.getStartTs() == row.getCommitTs())
          .extracting(
              RawFeedTest::key,
              Row::getOpType,
              row -> row.getValue().toStringUtf8(),
              row -> row.getExpireTsUnixSecs() > 0)
          .containsExactly(
              tuple("a", Row.OpType.PUT, "scanned", true),
              tuple("b", Row.OpType.PUT, "swapped", false),
              tuple("a", Row.OpType.DELETE, "", false));
    }
  }

  /**
   * Writes a key before the range, and a transaction's long value, which is also in the default CF.
   */
  private static void writeUnrelatedKeys() {
    client(1).put(bytes("other"), bytes("v"), NO_TTL).join();
    TxnSettings settings = new TxnSettings(false, false, false, TIMEOUT, false, TIMEOUT);
    Txn transaction = new Txns(router(Keyspace.txnV2(9)), null).begin(settings).join();
    transaction.put(bytes("long"), new byte[1000]);
    transaction.commit().join();
  }

  /** The reader fails on any row at or below the resolved ts. */
  @Test
  void everyWriteIsDeliveredOnceBeforeTheResolvedTsPassesIt() {
    RawOps raw = client(5);
    List<String> keys = IntStream.range(0, 600).mapToObj(i -> "k" + i).toList();
    try (FeedReader reader = subscribe(5, 0)) {
      keys.parallelStream().forEach(key -> raw.put(bytes(key), bytes("v"), NO_TTL).join());
      assertThat(rowsUntilNow(reader))
          .extracting(RawFeedTest::key)
          .filteredOn(key -> key.startsWith("k"))
          .containsExactlyInAnyOrderElementsOf(keys);
    }
  }
}
