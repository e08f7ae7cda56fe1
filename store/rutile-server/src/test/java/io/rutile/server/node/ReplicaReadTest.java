package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionResponse;
import io.rutile.proto.kvrpcpb.StoreSafeTSRequest;
import io.rutile.proto.kvrpcpb.TxnStatus;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stale reads and follower reads on three stores. */
class ReplicaReadTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir static Path directory;

  private static StoreGroup stores;

  @BeforeAll
  static void start() throws Exception {
    stores = new StoreGroup(directory, 3, Map.of("resolved-ts.advance-ts-interval", "100ms"));
  }

  @AfterAll
  static void stop() throws Exception {
    stores.close();
  }

  @Test
  void replicasServeStaleReadsBelowSafeTsButNotAboveAnOpenLock() {
    byte[] key = "stale".getBytes();
    long commit = stores.commit(key, stores.prewrite(key, "one"));
    for (StoreNode node : stores.nodes()) {
      awaitSafe(node.storeId(), commit);
      GetResponse read = stores.get(stale(key, node.storeId()), key, commit);
      assertThat(read.getValue().toStringUtf8()).as("at store " + node.storeId()).isEqualTo("one");
    }
    long lockTs = stores.prewrite(key, "two");
    long above = stores.pd.timestamp();
    for (StoreNode node : stores.nodes()) {
      awaitSafe(node.storeId(), lockTs - 1);
      assertThat(safeTs(node.storeId())).as("an open lock holds it back").isLessThan(above);
      GetResponse blocked = stores.get(stale(key, node.storeId()), key, above);
      if (node.storeId() == stores.leaderStore(key)) {
        assertThat(blocked.getError().hasLocked())
            .as("the leader serves it as a normal read")
            .isTrue();
      } else {
        assertThat(blocked.getRegionError().hasDataIsNotReady()).isTrue();
        assertThat(blocked.getRegionError().getDataIsNotReady().getSafeTs()).isLessThan(above);
      }
      assertThat(stores.get(stale(key, node.storeId()), key, lockTs - 1).getValue().toStringUtf8())
          .isEqualTo("one");
    }
    long second = stores.commit(key, lockTs);
    for (StoreNode node : stores.nodes()) {
      awaitSafe(node.storeId(), second);
      assertThat(stores.get(stale(key, node.storeId()), key, second).getValue().toStringUtf8())
          .isEqualTo("two");
    }
    await()
        .atMost(TIMEOUT)
        .until(() -> stores.pd.minResolvedTs.getOrDefault(stores.leaderStore(key), 0L) >= second);
  }

  @Test
  void safeTsAdvancesUnderANewLeader() {
    byte[] key = "moved".getBytes();
    stores.commit(key, stores.prewrite(key, "one"));
    stores.transferLeader(key, stores.followerStore(key));
    long commit =
        await()
            .atMost(TIMEOUT)
            .ignoreExceptionsInstanceOf(AssertionError.class)
            .until(() -> stores.commit(key, stores.prewrite(key, "two")), ts -> ts > 0);
    for (StoreNode node : stores.nodes()) {
      awaitSafe(node.storeId(), commit);
      assertThat(stores.get(stale(key, node.storeId()), key, commit).getValue().toStringUtf8())
          .isEqualTo("two");
    }
  }

  @Test
  void afterASplitALockHoldsBackOnlyItsOwnRegion() {
    byte[] low = "split-a".getBytes();
    byte[] high = "split-z".getBytes();
    long lockTs = stores.prewrite(low, "open");
    SplitRegionResponse split =
        stores
            .tikv(stores.leaderStore(low))
            .splitRegion(
                SplitRegionRequest.newBuilder()
                    .setContext(stores.leader(low))
                    .addSplitKeys(ByteString.copyFromUtf8("split-m"))
                    .build());
    assertThat(split.hasRegionError()).isFalse();
    long commit =
        await()
            .atMost(TIMEOUT)
            .ignoreExceptions()
            .until(() -> stores.commit(high, stores.prewrite(high, "one")), ts -> ts > 0);
    for (StoreNode node : stores.nodes()) {
      await()
          .atMost(TIMEOUT)
          .until(() -> stores.get(stale(high, node.storeId()), high, commit).getValue().size() > 0);
      GetResponse blocked = stores.get(stale(low, node.storeId()), low, commit);
      assertThat(blocked.getRegionError().hasDataIsNotReady() || blocked.getError().hasLocked())
          .isTrue();
    }
    // A store that is starved of CPU may lose its leadership meanwhile.
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(AssertionError.class)
        .until(() -> stores.commit(low, lockTs), ts -> ts > 0);
  }

  @Test
  void aStaleReadWithoutATimestampIsRejected() {
    byte[] key = "nothing".getBytes();
    assertThat(stores.get(stale(key, stores.leaderStore(key)), key, 0).getError().getAbort())
        .contains("timestamp");
  }

  @Test
  void followerReadSeesCommitsAndIsBlockedByLocks() {
    byte[] key = "follower".getBytes();
    long follower = stores.followerStore(key);
    long commit = stores.commit(key, stores.prewrite(key, "one"));
    Context.Builder context = stores.context(key, follower).setReplicaRead(true);
    assertThat(stores.get(context, key, commit).getValue().toStringUtf8()).isEqualTo("one");
    assertThat(stores.get(context, key, commit - 1).getNotFound()).isTrue();
    assertThat(
            stores.get(stores.context(key, follower), key, commit).getRegionError().hasNotLeader())
        .as("without being asked for a replica read")
        .isTrue();
    long lockTs = stores.prewrite(key, "two");
    assertThat(stores.get(context, key, stores.pd.timestamp()).getError().hasLocked()).isTrue();
    stores.commit(key, lockTs);
    assertThat(stores.get(context, key, stores.pd.timestamp()).getValue().toStringUtf8())
        .isEqualTo("two");
  }

  @Test
  void onePcCommitsAboveFollowerReadsEvenAfterAMaxTsRead() {
    byte[] key = "fence".getBytes();
    stores.commit(key, stores.prewrite(key, "one"));
    Context.Builder follower = stores.context(key, stores.followerStore(key)).setReplicaRead(true);
    long start = stores.pd.timestamp();
    long read = stores.pd.timestamp();
    assertThat(stores.get(follower, key, read).getValue().toStringUtf8()).isEqualTo("one");
    assertThat(stores.get(follower, key, TimeStamp.MAX).getValue().toStringUtf8()).isEqualTo("one");
    PrewriteRequest prewrite =
        PrewriteRequest.newBuilder()
            .setContext(stores.leader(key))
            .addMutations(Mutation.newBuilder().setOp(Op.Del).setKey(ByteString.copyFrom(key)))
            .setPrimaryLock(ByteString.copyFrom(key))
            .setStartVersion(start)
            .setMinCommitTs(start + 1)
            .setLockTtl(3_000)
            .setTryOnePc(true)
            .build();
    PrewriteResponse committed = stores.tikv(stores.leaderStore(key)).kvPrewrite(prewrite);
    assertThat(committed.getErrorsList()).isEmpty();
    assertThat(committed.getOnePcCommitTs()).as("%s", committed).isGreaterThan(read);
    assertThat(stores.get(follower, key, read).getValue().toStringUtf8()).isEqualTo("one");
  }

  @Test
  void safeTsAdvancesToAPipelinedTransactionsMinCommitTs() {
    byte[] key = "pipelined".getBytes();
    long start = stores.pd.timestamp();
    FlushRequest flush =
        FlushRequest.newBuilder()
            .setContext(stores.leader(key))
            .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(ByteString.copyFrom(key)))
            .setPrimaryKey(ByteString.copyFrom(key))
            .setStartTs(start)
            .setGeneration(1)
            .setLockTtl(60_000)
            .build();
    assertThat(stores.tikv(stores.leaderStore(key)).kvFlush(flush).getErrorsList()).isEmpty();
    long lowest = stores.pd.timestamp();
    TxnStatus status = TxnStatus.newBuilder().setStartTs(start).setMinCommitTs(lowest).build();
    for (StoreNode node : stores.nodes()) {
      assertThat(safeTs(node.storeId())).isLessThan(lowest);
      var broadcast = BroadcastTxnStatusRequest.newBuilder().addTxnStatus(status).build();
      stores.tikv(node.storeId()).broadcastTxnStatus(broadcast);
    }
    for (StoreNode node : stores.nodes()) {
      awaitSafe(node.storeId(), lowest - 1);
      assertThat(safeTs(node.storeId())).isEqualTo(lowest - 1);
    }
    stores.commit(key, start);
  }

  @Test
  void lockInADestroyedRangeDoesNotBlockSafeTs() {
    byte[] key = "doomed".getBytes();
    stores.prewrite(key, "one");
    long above = stores.pd.timestamp();
    // The destruction bypasses Raft, so a replica that applied the lock later would keep it.
    for (StoreNode node : stores.nodes()) {
      Context.Builder replica = stores.context(key, node.storeId()).setReplicaRead(true);
      await().atMost(TIMEOUT).until(() -> stores.get(replica, key, above).getError().hasLocked());
    }
    UnsafeDestroyRangeRequest destroy =
        UnsafeDestroyRangeRequest.newBuilder()
            .setContext(stores.leader(key))
            .setStartKey(ByteString.copyFrom(key))
            .setEndKey(ByteString.copyFromUtf8("doomed~"))
            .build();
    for (StoreNode node : stores.nodes()) {
      assertThat(stores.tikv(node.storeId()).unsafeDestroyRange(destroy).getError()).isEmpty();
    }
    awaitSafe(stores.leaderStore(key), above);
  }

  private static Context.Builder stale(byte[] key, long storeId) {
    return stores.context(key, storeId).setStaleRead(true);
  }

  private static long safeTs(long storeId) {
    return stores.tikv(storeId).getStoreSafeTS(StoreSafeTSRequest.getDefaultInstance()).getSafeTs();
  }

  private static void awaitSafe(long storeId, long timestamp) {
    await().atMost(TIMEOUT).until(() -> safeTs(storeId) >= timestamp);
  }
}
