package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.Bytes;
import io.rutile.client.ConflictException;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** CDC on three stores, read as TiCDC reads it. */
class ChangeFeedTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir static Path directory;

  private static StoreGroup stores;

  @BeforeAll
  static void start() throws Exception {
    stores =
        new StoreGroup(
            directory,
            3,
            Map.of("cdc.min-ts-interval", "100ms", "raftstore.raft-entry-max-size", "1MB"));
  }

  @AfterAll
  static void stop() throws Exception {
    stores.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static Region region(String key) {
    return stores.regionOf(KeyCodec.encode(bytes(key))).getRegion();
  }

  private static long leader(String key) {
    return stores.leaderStore(KeyCodec.encode(bytes(key)));
  }

  private static List<Row> rowsForKey(List<Row> rows, String key) {
    return rows.stream().filter(row -> row.getKey().toStringUtf8().equals(key)).toList();
  }

  @Test
  void deliversTheIncrementalScanAndThenLiveChanges() {
    long old = stores.commit(bytes("a1"), stores.prewrite(bytes("a1"), "old"));
    long since = stores.pd.timestamp();
    long recent = stores.commit(bytes("a1"), stores.prewrite(bytes("a1"), "v".repeat(300)));
    long lockStartTs = stores.prewrite(bytes("a2"), "2");
    long region = region("a").getId();
    try (FeedReader reader = new FeedReader(stores.channel(leader("a")))) {
      reader.subscribe(1, region("a"), since);
      reader.subscribe(2, region("a"), since);
      reader.subscribe(2, region("a"), since);
      await().atMost(TIMEOUT).until(() -> reader.resolvedTs(new FeedReader.Key(1, region)) > since);
      assertThat(reader.resolvedTs(new FeedReader.Key(1, region))).isLessThanOrEqualTo(lockStartTs);
      assertThat(reader.duplicates()).isEqualTo(1);
      await().atMost(TIMEOUT).until(() -> reader.resolvedTs(new FeedReader.Key(2, region)) > since);
      long committed = stores.commit(bytes("a2"), lockStartTs);
      stores.delete(bytes("a1"));
      await()
          .atMost(TIMEOUT)
          .until(() -> reader.resolvedTs(new FeedReader.Key(1, region)) > committed);
      List<Row> first = rowsForKey(reader.rows(1, region), "a1");
      assertThat(first).extracting(Row::getCommitTs).doesNotContain(old).contains(recent);
      assertThat(first)
          .extracting(Row::getType)
          .containsExactly(LogType.COMMITTED, LogType.PREWRITE, LogType.COMMIT);
      assertThat(first.getFirst().getOldValue().toStringUtf8()).isEqualTo("old");
      assertThat(first.get(1).getOldValue().size()).isEqualTo(300);
      assertThat(first.get(1).getOpType()).isEqualTo(Row.OpType.DELETE);
      List<Row> second = rowsForKey(reader.rows(1, region), "a2");
      assertThat(second).extracting(Row::getType).containsExactly(LogType.PREWRITE, LogType.COMMIT);
      assertThat(second.getFirst().getValue().toStringUtf8()).isEqualTo("2");
    }
  }

  @Test
  void invalidSubscriptionsGetErrors() {
    Region region = region("a");
    RegionEpoch epoch = region.getRegionEpoch();
    long leader = leader("a");
    try (FeedReader reader = new FeedReader(stores.channel(leader))) {
      reader.subscribe(
          1,
          region.toBuilder()
              .setRegionEpoch(epoch.toBuilder().setVersion(epoch.getVersion() + 1))
              .build(),
          1);
      reader.subscribe(
          2, region.toBuilder().setRegionEpoch(epoch.toBuilder().setConfVer(77)).build(), 1);
      reader.subscribe(3, region.toBuilder().setId(999).build(), 1);
      reader.request(
          ChangeDataRequest.newBuilder()
              .setRequestId(4)
              .setRegionId(region.getId())
              .setKvApi(ChangeDataRequest.KvAPI.RawKV)
              .build());
      await().atMost(TIMEOUT).until(() -> reader.error(4, region.getId()) != null);
      assertThat(reader.error(1, region.getId()).getEpochNotMatch().getCurrentRegionsList())
          .containsExactly(region);
      assertThat(reader.error(3, 999).hasRegionNotFound()).isTrue();
      assertThat(reader.error(4, region.getId()).hasCompatibility()).isTrue();
      await().atMost(TIMEOUT).until(() -> !reader.rows(2, region.getId()).isEmpty());
      reader.request(
          ChangeDataRequest.newBuilder()
              .setRequestId(2)
              .setDeregister(ChangeDataRequest.Deregister.getDefaultInstance())
              .build());
      await().atMost(TIMEOUT).until(() -> reader.error(2, region.getId()) != null);
    }
    long follower = stores.followerStore(KeyCodec.encode(bytes("a")));
    try (FeedReader reader = new FeedReader(stores.channel(follower))) {
      reader.subscribe(1, region, 1);
      await().atMost(TIMEOUT).until(() -> reader.error(1, region.getId()) != null);
      assertThat(reader.error(1, region.getId()).hasNotLeader()).isTrue();
    }
  }

  @Test
  void unknownFeatureIsRejectedByName() {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("features", Metadata.ASCII_STRING_MARSHALLER), "stream-multiplexing, x");
    CompletableFuture<Status> ended = new CompletableFuture<>();
    StreamObserver<ChangeDataRequest> unused =
        ChangeDataGrpc.newStub(
                ClientInterceptors.intercept(
                    stores.channel(leader("a")),
                    MetadataUtils.newAttachHeadersInterceptor(headers)))
            .eventFeedV2(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ChangeDataEvent event) {}

                  @Override
                  public void onError(Throwable failure) {
                    ended.complete(((StatusRuntimeException) failure).getStatus());
                  }

                  @Override
                  public void onCompleted() {}
                });
    assertThat(ended.join().getCode()).isEqualTo(Status.Code.UNIMPLEMENTED);
    assertThat(ended.join().getDescription()).contains("unknown CDC feature x");
  }

  private static void transfer(Rutile db, SplittableRandom random) {
    Transaction transaction =
        db.begin(
            TransactionOptions.OPTIMISTIC
                .withAsyncCommit(random.nextBoolean())
                .withOnePhaseCommit(random.nextBoolean()));
    boolean pessimistic = random.nextInt(4) == 0;
    try {
      for (int i = 0; i < 2; i++) {
        Bytes key = Bytes.of("c" + random.nextInt(20));
        if (pessimistic) {
          transaction.getForUpdate(key);
        }
        if (random.nextInt(5) == 0) {
          transaction.delete(key);
        } else {
          transaction.put(key, Bytes.of("v".repeat(random.nextInt(400)) + random.nextInt()));
        }
      }
      transaction.commit();
    } catch (ConflictException e) {
      transaction.rollback();
    }
  }

  /** Replaying the feed gives the same data as a snapshot read, at every resolved ts. */
  @Test
  void replayMatchesASnapshotAtEveryResolvedTs() throws Exception {
    AtomicBoolean running = new AtomicBoolean(true);
    List<Future<?>> writers = new ArrayList<>();
    try (Rutile db = Rutile.connect(stores.pd.endpoint());
        ExecutorService threads = Executors.newFixedThreadPool(3);
        FeedReader reader = new FeedReader(stores.channel(leader("c")))) {
      for (int i = 0; i < 3; i++) {
        SplittableRandom random = new SplittableRandom(i);
        writers.add(
            threads.submit(() -> {
              while (running.get()) {
                transfer(db, random);
              }
            }));
      }
      try {
        FeedReader.Key key = new FeedReader.Key(1, region("c").getId());
        reader.subscribe(1, region("c"), 0);
        long last = 0;
        for (int i = 0; i < 10; i++) {
          long before = last;
          await().atMost(TIMEOUT).until(() -> reader.resolvedTs(key) > before);
          last = reader.resolvedTs(key);
          Map<ByteString, ByteString> snapshot = new HashMap<>();
          for (KeyValue pair : db.snapshot(last).scan(Range.prefix(Bytes.of("c")))) {
            snapshot.put(
                ByteString.copyFrom(pair.key().toByteArray()),
                ByteString.copyFrom(pair.value().toByteArray()));
          }
          Map<ByteString, ByteString> replayed = reader.replay(key, last);
          replayed.keySet().removeIf(name -> name.byteAt(0) != 'c');
          assertThat(replayed).isEqualTo(snapshot);
        }
      } finally {
        running.set(false);
      }
      for (Future<?> writer : writers) {
        writer.get();
      }
      assertThat(reader.failure()).isNull();
    }
  }

  /** The values add up to more than a Raft entry can hold. */
  @Test
  void aFlashbackArrivesAsCommittedRowsWithOldValues() {
    List<String> keys = List.of("f1", "f2", "f3", "f4", "f5");
    String good = "g".repeat(300 << 10);
    keys.forEach(key -> stores.commit(bytes(key), stores.prewrite(bytes(key), good)));
    long version = stores.pd.timestamp();
    keys.forEach(key -> stores.commit(bytes(key), stores.prewrite(bytes(key), "bad")));
    stores.commit(bytes("f6"), stores.prewrite(bytes("f6"), "bad"));
    long abandoned = stores.prewrite(bytes("f7"), "open");
    FeedReader.Key feed = new FeedReader.Key(1, region("f").getId());
    try (FeedReader reader = new FeedReader(stores.channel(leader("f")))) {
      reader.subscribe(1, region("f"), stores.pd.timestamp());
      await().atMost(TIMEOUT).until(() -> reader.resolvedTs(feed) > 0);
      long commitTs = flashBack("f", "g", version);
      await().atMost(TIMEOUT).until(() -> reader.resolvedTs(feed) >= commitTs);

      List<Row> rows = reader.rows(1, feed.regionId());
      assertThat(rowsForKey(rows, "f1"))
          .extracting(Row::getType)
          .containsExactly(LogType.PREWRITE, LogType.COMMIT);
      for (String key : keys) {
        Row row = rowsForKey(rows, key).getFirst();
        assertThat(row.getType())
            .isEqualTo(key.equals("f1") ? LogType.PREWRITE : LogType.COMMITTED);
        assertThat(row.getValue().size()).isEqualTo(good.length());
        assertThat(row.getOldValue().toStringUtf8()).isEqualTo("bad");
      }
      assertThat(rowsForKey(rows, "f6"))
          .extracting(Row::getType, Row::getOpType)
          .containsExactly(tuple(LogType.COMMITTED, Row.OpType.DELETE));
      assertThat(rowsForKey(rows, "f7"))
          .extracting(Row::getType, Row::getStartTs)
          .containsExactly(tuple(LogType.PREWRITE, abandoned), tuple(LogType.ROLLBACK, abandoned));
    }
  }

  /** Flashes the range back to a version, and returns the commit ts. */
  private static long flashBack(String start, String end, long version) {
    var tikv = stores.tikv(leader(start));
    var context = stores.leader(KeyCodec.encode(bytes(start)));
    long startTs = stores.pd.timestamp();
    assertThat(
            tikv.kvPrepareFlashbackToVersion(
                PrepareFlashbackToVersionRequest.newBuilder()
                    .setContext(context)
                    .setStartKey(ByteString.copyFromUtf8(start))
                    .setEndKey(ByteString.copyFromUtf8(end))
                    .setStartTs(startTs)
                    .setVersion(version)
                    .build()))
        .matches(response -> !response.hasRegionError() && response.getError().isEmpty());
    long commitTs = stores.pd.timestamp();
    assertThat(
            tikv.kvFlashbackToVersion(
                FlashbackToVersionRequest.newBuilder()
                    .setContext(context)
                    .setStartKey(ByteString.copyFromUtf8(start))
                    .setEndKey(ByteString.copyFromUtf8(end))
                    .setStartTs(startTs)
                    .setCommitTs(commitTs)
                    .setVersion(version)
                    .build()))
        .matches(response -> !response.hasRegionError() && response.getError().isEmpty());
    return commitTs;
  }

  @Test
  void aHalfCloseEndsAStreamWithSubscriptions() {
    Region region = region("a");
    try (FeedReader reader = new FeedReader(stores.channel(leader("a")))) {
      reader.subscribe(1, region, stores.pd.timestamp());
      await().atMost(TIMEOUT).until(() -> !reader.rows(1, region.getId()).isEmpty());

      assertThat(reader.halfClose()).succeedsWithin(TIMEOUT);
    }
  }

  /** TiCDC subscribes with such a checkpoint when the safe point has reached its GC barrier. */
  @Test
  @Tag("night")
  void checkpointJustBelowTheSafePointReceivesAllChanges(@TempDir Path dataDir) throws Exception {
    Map<String, String> eagerGc =
        Map.of(
            "gc.enable-compaction-filter", "false",
            "gc.auto-compaction.redundant-rows-threshold", "1",
            "gc.auto-compaction.redundant-rows-percent-threshold", "1");
    try (StoreGroup single = new StoreGroup(dataDir, 1, eagerGc)) {
      byte[] key = bytes("k");
      single.commit(key, single.prewrite(key, "garbage"));
      single.commit(key, single.prewrite(key, "deleted"));
      long safePoint = single.delete(key);
      single.pd.safePoint = safePoint;
      long store = single.leaderStore(key);
      MvccGetByKeyRequest versions =
          MvccGetByKeyRequest.newBuilder()
              .setContext(single.leader(key))
              .setKey(ByteString.copyFrom(key))
              .build();
      await()
          .atMost(TIMEOUT)
          .until(() -> single.tikv(store).mvccGetByKey(versions).getInfo().getWritesCount() < 3);

      Region region = single.regionOf(key).getRegion();
      try (FeedReader reader = new FeedReader(single.channel(store))) {
        reader.subscribe(1, region, safePoint - 1);
        reader.subscribe(2, region, safePoint - 2);
        await().atMost(TIMEOUT).until(() -> reader.error(2, region.getId()) != null);
        await()
            .atMost(TIMEOUT)
            .until(() ->
                reader.error(1, region.getId()) != null
                    || reader.resolvedTs(new FeedReader.Key(1, region.getId())) > 0);

        assertThat(reader.error(2, region.getId()).hasCompatibility()).isTrue();
        assertThat(reader.error(1, region.getId())).isNull();
        assertThat(rowsForKey(reader.rows(1, region.getId()), "k"))
            .extracting(Row::getOpType, Row::getCommitTs, row -> row.getOldValue().toStringUtf8())
            .containsExactly(tuple(Row.OpType.DELETE, safePoint, "deleted"));
      }
    }
  }

  @Test
  void splitSendsEpochNotMatchWithTheNewRegions() {
    Region region = region("x");
    try (FeedReader reader = new FeedReader(stores.channel(leader("x")))) {
      reader.subscribe(1, region, 1);
      await().atMost(TIMEOUT).until(() -> !reader.rows(1, region.getId()).isEmpty());
      stores
          .tikv(leader("x"))
          .splitRegion(
              SplitRegionRequest.newBuilder()
                  .setContext(stores.leader(KeyCodec.encode(bytes("x"))))
                  .addSplitKeys(ByteString.copyFromUtf8("x5"))
                  .build());
      await().atMost(TIMEOUT).until(() -> reader.error(1, region.getId()) != null);
      assertThat(reader.error(1, region.getId()).getEpochNotMatch().getCurrentRegionsList())
          .hasSize(2);
    }
  }
}
