package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Change;
import io.rutile.client.ClientOptions;
import io.rutile.client.MissedChangesException;
import io.rutile.client.Rutile;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.Watch;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.StoreSafeTSRequest;
import io.rutile.verify.workload.Connections;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client's watches against a running store. Each test uses its own key prefix. */
@Timeout(120)
class WatchTest {
  /** Intervals so long that nothing arrives unless the store advances the resolved ts on demand. */
  private static final Map<String, String> NO_PERIODIC_RESOLVED_TS =
      Map.of("cdc.min-ts-interval", "1h", "resolved-ts.advance-ts-interval", "1h");

  private static final TransactionOptions TWO_PHASE_COMMIT =
      TransactionOptions.OPTIMISTIC.withAsyncCommit(false).withOnePhaseCommit(false);

  private static OneNode node;
  private static Connections admin;
  private static Rutile db;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = OneNode.start(directory, NO_PERIODIC_RESOLVED_TS);
    admin = new Connections(node.pd.clientUrl());
    db = Rutile.connect(node.pd.clientUrl());
  }

  @AfterAll
  static void stop() {
    db.close();
    admin.close();
    node.close();
  }

  private static long put(Rutile client, TransactionOptions options, String value, String... keys) {
    try (Transaction txn = client.begin(options)) {
      for (String key : keys) {
        txn.put(Bytes.of(key), Bytes.of(value));
      }
      return txn.commit();
    }
  }

  private static long put(String value, String... keys) {
    return put(db, TransactionOptions.OPTIMISTIC, value, keys);
  }

  private static Change change(String key, String value, long commitTs, boolean last) {
    return new Change(Bytes.of(key), Optional.of(Bytes.of(value)), commitTs, last);
  }

  @Test
  void deliversHistoryAndThenNewCommitsInOrderAcrossRegions() throws InterruptedException {
    long before = put("old", "order/b");
    long first = put("1", "order/z", "order/a", "other");
    try (Watch watch = db.watch(Bytes.of("order/"), before)) {
      assertThat(watch.take()).isEqualTo(change("order/a", "1", first, false));
      assertThat(watch.checkpoint()).isLessThan(first);
      assertThat(watch.take()).isEqualTo(change("order/z", "1", first, true));
      assertThat(watch.checkpoint()).isGreaterThanOrEqualTo(first);

      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> admin.split(KeyCodec.encode(Bytes.of("order/m").toByteArray())));
      for (String value : List.of("", "short", "long".repeat(100))) {
        long right = put(db, TWO_PHASE_COMMIT, value, "order/y");
        assertThat(watch.take()).isEqualTo(change("order/y", value, right, true));
        long left = put(value, "order/c");
        assertThat(watch.take()).isEqualTo(change("order/c", value, left, true));
      }
      db.update(txn -> txn.delete(Bytes.of("order/a")));
      assertThat(watch.take().isDelete()).isTrue();
      assertThat(watch.poll(Duration.ZERO)).isEmpty();
    }
  }

  @Test
  void aTransactionLargerThanTheMemoryLimitArrivesWhole() throws InterruptedException {
    String[] keys = IntStream.range(100, 160).mapToObj(i -> "large/" + i).toArray(String[]::new);
    try (Rutile small =
            Rutile.connect(node.pd.clientUrl(), ClientOptions.DEFAULT.withWatchMemory(16_000));
        Watch watch = small.watch(Bytes.of("large/"))) {
      String value = "x".repeat(1000);
      long commitTs = put(db, TWO_PHASE_COMMIT, value, keys);
      for (String key : keys) {
        assertThat(watch.take()).isEqualTo(change(key, value, commitTs, key.equals("large/159")));
      }
    }
  }

  @Test
  @Tag("night")
  void anAbandonedLockDelaysOnlyTheWatchesThatCoverIt() throws InterruptedException {
    try (Watch covering = db.watch(Bytes.of("lock/"));
        Watch disjoint = db.watch(Bytes.of("lock/b"))) {
      abandonLock("lock/a", Duration.ofHours(1));
      long first = put("1", "lock/b");
      assertThat(disjoint.take().commitTimestamp()).isEqualTo(first);
      assertThat(covering.poll(Duration.ZERO)).isEmpty();
      assertThat(covering.checkpoint()).isLessThan(first);
    }
    try (Watch watch = db.watch(Bytes.of("expired/"))) {
      abandonLock("expired/a", Duration.ofMillis(1));
      long commitTs = put("1", "expired/b");
      assertThat(watch.take()).isEqualTo(change("expired/b", "1", commitTs, true));
    }
  }

  private static void abandonLock(String name, Duration ttl) {
    ByteString key = ByteString.copyFromUtf8(name);
    long startTs = db.timestamp();
    try (OneNode.Client client = node.client()) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> {
            PrewriteRequest prewrite =
                PrewriteRequest.newBuilder()
                    .setContext(client.context(KeyCodec.encode(key.toByteArray())))
                    .setStartVersion(startTs)
                    .setPrimaryLock(key)
                    .setLockTtl(ttl.toMillis())
                    .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(key).setValue(key))
                    .build();
            return !client.tikv().kvPrewrite(prewrite).hasRegionError();
          });
    }
  }

  /**
   * The flashback spans many Raft entries, and the first of them makes the watch request a resolved
   * ts.
   */
  @Test
  void aFlashbackArrivesWholeAlthoughItsLockIsOutsideThePrefix() throws InterruptedException {
    String[] keys = IntStream.range(1000, 4000).mapToObj(i -> "undo/b" + i).toArray(String[]::new);
    put("first", "undo/a");
    long version = put("good", keys);
    long bad = put("bad", keys);
    try (Watch watch = db.watch(Bytes.of("undo/b"), bad)) {
      await().atMost(Duration.ofMinutes(1)).until(() -> watch.checkpoint() > bad);
      long commitTs = flashBack("undo/", "undo0", version);
      for (String key : keys) {
        assertThat(watch.poll(Duration.ofMinutes(1)))
            .contains(change(key, "good", commitTs, key.equals("undo/b3999")));
      }
    }
  }

  private static long flashBack(String from, String to, long version) {
    try (OneNode.Client client = node.client()) {
      PrepareFlashbackToVersionRequest prepare =
          PrepareFlashbackToVersionRequest.newBuilder()
              .setContext(context(client, from))
              .setStartKey(ByteString.copyFromUtf8(from))
              .setEndKey(ByteString.copyFromUtf8(to))
              .setVersion(version)
              .setStartTs(db.timestamp())
              .build();
      assertThat(client.tikv().kvPrepareFlashbackToVersion(prepare).toString()).isEmpty();
      FlashbackToVersionRequest finish =
          FlashbackToVersionRequest.newBuilder()
              .setContext(prepare.getContext())
              .setStartKey(prepare.getStartKey())
              .setEndKey(prepare.getEndKey())
              .setVersion(version)
              .setStartTs(prepare.getStartTs())
              .setCommitTs(db.timestamp())
              .build();
      assertThat(client.tikv().kvFlashbackToVersion(finish).toString()).isEmpty();
      return finish.getCommitTs();
    }
  }

  @Test
  void rangeDeletionFailsOverlappingAndResumedWatches() throws InterruptedException {
    put("1", "gone/a/1");
    try (Watch covering = db.watch(Bytes.of("gone/"));
        Watch disjoint = db.watch(Bytes.of("gone/b"));
        OneNode.Client client = node.client()) {
      long commitTs = put("2", "gone/a/1");
      assertThat(covering.take().commitTimestamp()).isEqualTo(commitTs);
      DeleteRangeRequest request =
          DeleteRangeRequest.newBuilder()
              .setContext(context(client, "gone/a"))
              .setStartKey(ByteString.copyFromUtf8("gone/a"))
              .setEndKey(ByteString.copyFromUtf8("gone/b"))
              .build();
      assertThat(client.tikv().kvDeleteRange(request).toString()).isEmpty();
      assertReportsMissedChanges(covering, "a range deletion");
      assertReportsMissedChanges(
          db.watch(Bytes.of("gone/"), covering.checkpoint()), "a range deletion");

      try (Watch fresh = db.watch(Bytes.of("gone/"))) {
        Change later = change("gone/b", "3", put("3", "gone/b"), true);
        assertThat(fresh.take()).isEqualTo(later);
        assertThat(disjoint.take()).isEqualTo(later);
      }
    }
  }

  private static void assertReportsMissedChanges(Watch watch, String cause) {
    try (watch) {
      assertThatThrownBy(() -> watch.poll(Duration.ofMinutes(1)))
          .isInstanceOf(MissedChangesException.class)
          .hasMessageContainingAll(cause, "read the rows again", "the timestamp of that read");
    }
  }

  /**
   * A lock outside the prefix holds back the region's resolved ts, so only the watch's own resolved
   * ts advances.
   */
  @Test
  void commitBelowTheResolvedTsIsReportedUnlessItIsARepeat() throws InterruptedException {
    try (Watch watch = db.watch(Bytes.of("late/"));
        OneNode.Client client = node.client();
        PdHttp pd = new PdHttp(node.pd.clientUrl(), null)) {
      long blockerTs = db.timestamp();
      prewrite(client, "late0", blockerTs);
      long startTs = db.timestamp();
      prewrite(client, "late/a", startTs);
      long commitTs = db.timestamp();
      commit(client, "late/a", startTs, commitTs);
      assertThat(watch.take().commitTimestamp()).isEqualTo(commitTs);

      prewrite(client, "late/a", startTs);
      commit(client, "late/a", startTs, commitTs);
      long earlyStartTs = db.timestamp();
      long earlyCommitTs = db.timestamp();
      long next = put("1", "late/b");
      assertThat(watch.take()).isEqualTo(change("late/b", "1", next, true));

      prewrite(client, "late/c", earlyStartTs);
      commit(client, "late/c", earlyStartTs, earlyCommitTs);
      commit(client, "late0", blockerTs, db.timestamp());
      assertReportsMissedChanges(watch, "a commit at " + earlyCommitTs);
      assertReportsMissedChanges(db.watch(Bytes.of("late/"), watch.checkpoint()), "missed changes");
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(pd.getJson("/dashboard/api/findings").toString())
                  .contains("late-commit", "a commit at " + earlyCommitTs));
    }
  }

  private static Context context(OneNode.Client client, String key) {
    return client.context(KeyCodec.encode(Bytes.of(key).toByteArray()));
  }

  /** Skips the conflict check, like a pessimistic transaction's prewrite of an index key. */
  private static void prewrite(OneNode.Client client, String name, long startTs) {
    ByteString key = ByteString.copyFromUtf8(name);
    PrewriteRequest request =
        PrewriteRequest.newBuilder()
            .setContext(context(client, name))
            .setStartVersion(startTs)
            .setPrimaryLock(key)
            .setLockTtl(Duration.ofHours(1).toMillis())
            .setSkipConstraintCheck(true)
            .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(key).setValue(key))
            .build();
    PrewriteResponse response = client.tikv().kvPrewrite(request);
    assertThat(response.hasRegionError() || response.getErrorsCount() > 0)
        .as("%s", response)
        .isFalse();
  }

  private static void commit(OneNode.Client client, String key, long startTs, long commitTs) {
    CommitRequest request =
        CommitRequest.newBuilder()
            .setContext(context(client, key))
            .setStartVersion(startTs)
            .setCommitVersion(commitTs)
            .addKeys(ByteString.copyFromUtf8(key))
            .build();
    CommitResponse response = client.tikv().kvCommit(request);
    assertThat(response.hasRegionError() || response.hasError()).as("%s", response).isFalse();
  }

  @Test
  void timestampsOutsideTheHistoryAreRejected() {
    long safePoint = db.timestamp();
    admin.pd().updateGcSafePoint(safePoint).join();
    assertThatThrownBy(() -> db.watch(Bytes.EMPTY, safePoint - 1))
        .isInstanceOf(SnapshotTooOldException.class)
        .hasMessageContaining("GC safe point " + safePoint);
    assertThatThrownBy(() -> db.watch(Bytes.EMPTY, Long.MAX_VALUE))
        .isInstanceOf(IllegalArgumentException.class);
    db.watch(Bytes.EMPTY, safePoint).close();
  }

  @Test
  void listenerExceptionEndsTheWatchWithoutAdvancingTheCheckpoint() {
    Watch watch = db.watch(Bytes.of("listen/"));
    CompletableFuture<Void> ended =
        watch.listen(
            Runnable::run,
            change -> {
              throw new ArithmeticException(change.key().toUtf8());
            });
    long commitTs = put("1", "listen/a");
    assertThatThrownBy(ended::join).hasRootCauseMessage("listen/a");
    assertThat(watch.checkpoint()).isEqualTo(commitTs - 1);
    await()
        .untilAsserted(() ->
            assertThatThrownBy(() -> watch.poll(Duration.ZERO)).hasMessage("the watch is closed"));
  }

  @Test
  void anIteratorMovesTheCheckpointOnlyWhenItReturnsTheChange() {
    try (Watch watch = db.watch(Bytes.of("iterate/"))) {
      long commitTs = put("1", "iterate/a");
      Iterator<Change> changes = watch.iterator();
      assertThat(changes.hasNext()).isTrue();
      assertThat(watch.checkpoint()).isEqualTo(commitTs - 1);
      assertThat(changes.next()).isEqualTo(change("iterate/a", "1", commitTs, true));
      assertThat(watch.checkpoint()).isGreaterThanOrEqualTo(commitTs);
    }
  }

  @Test
  void aRegionGetsASafeTsRightAfterItSplits() {
    byte[] key = KeyCodec.encode(Bytes.of("zplit").toByteArray());
    long before = db.timestamp();
    await().atMost(Duration.ofMinutes(1)).until(() -> admin.split(key));
    StoreSafeTSRequest request =
        StoreSafeTSRequest.newBuilder()
            .setKeyRange(KeyRange.newBuilder().setStartKey(ByteString.copyFrom(key)))
            .build();
    try (OneNode.Client client = node.client()) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> client.tikv().getStoreSafeTS(request).getSafeTs() > before);
    }
  }

  @Test
  void closingTheClientEndsIteratorsAndListeners() {
    Rutile client = Rutile.connect(node.pd.clientUrl());
    Iterator<Change> changes = client.watch(Bytes.of("close/")).iterator();
    CompletableFuture<Boolean> hasNext =
        CompletableFuture.supplyAsync(changes::hasNext, Thread::startVirtualThread);
    CompletableFuture<Void> listener =
        client.watch(Bytes.of("close/")).listen(Runnable::run, _ -> {});
    client.close();
    assertThat(hasNext.join()).isFalse();
    assertThat(listener).succeedsWithin(Duration.ofMinutes(1));
  }

  @Test
  @Tag("night")
  void aWatchSeesOnlyItsOwnKeyspace(@TempDir Path directory) throws InterruptedException {
    try (OneNode v2 =
            OneNode.start(
                directory, Map.of("storage.api-version", "2", "storage.enable-ttl", "true"));
        PdHttp pd = new PdHttp(v2.pd.clientUrl(), null)) {
      assertThat(pd.post("/pd/api/v2/keyspaces", Map.of("name", "other"))).contains("other");
      try (Rutile defaultKeyspace =
              Rutile.connect(v2.pd.clientUrl(), ClientOptions.DEFAULT.withKeyspace("DEFAULT"));
          Rutile other =
              Rutile.connect(v2.pd.clientUrl(), ClientOptions.DEFAULT.withKeyspace("other"));
          Watch watch = defaultKeyspace.watch(Bytes.EMPTY, defaultKeyspace.timestamp())) {
        put(other, TWO_PHASE_COMMIT, "theirs", "key");
        defaultKeyspace.raw().put(Bytes.of("key"), Bytes.of("raw"));
        long commitTs = put(defaultKeyspace, TWO_PHASE_COMMIT, "mine", "key");
        assertThat(watch.take()).isEqualTo(change("key", "mine", commitTs, true));
      }
    }
  }
}
