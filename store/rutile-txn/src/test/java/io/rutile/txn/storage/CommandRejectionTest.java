package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.region.RegionErrors;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests which writes a region rejects in special states, such as a flashback or a full disk. */
class CommandRejectionTest {
  private static final Context CONTEXT =
      Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  private final TestStorage store = new TestStorage(APIVersion.V1);

  @AfterEach
  void close() {
    store.close();
  }

  private TxnKv txn() {
    return store.storage().txn();
  }

  private static PrewriteRequest.Builder prewriteOf(long startTs) {
    return PrewriteRequest.newBuilder()
        .setContext(CONTEXT)
        .setStartVersion(startTs)
        .setLockTtl(3_000)
        .setPrimaryLock(KEY)
        .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(KEY).setValue(KEY));
  }

  private PrewriteResponse prewrite(long startTs) {
    return await(txn().prewrite(prewriteOf(startTs).build()));
  }

  private static TxnHeartBeatRequest heartBeatOf(long startTs, long ttl) {
    return TxnHeartBeatRequest.newBuilder()
        .setContext(CONTEXT)
        .setPrimaryLock(KEY)
        .setStartVersion(startTs)
        .setAdviseLockTtl(ttl)
        .build();
  }

  private static CommitRequest commitOf(long startTs, long commitTs) {
    return CommitRequest.newBuilder()
        .setContext(CONTEXT)
        .addKeys(KEY)
        .setStartVersion(startTs)
        .setCommitVersion(commitTs)
        .build();
  }

  @Test
  void aFlashbackBelowTheSafePointIsRejectedAndLeavesTheRegionWritable() {
    long version = store.tso();
    SafePoints safePoints = SafePoints.ofCluster(store.tso()).withRetention(Duration.ofMinutes(10));
    await(
        store
            .storage()
            .retention()
            .wrap(() -> CompletableFuture.completedFuture(safePoints))
            .newest());
    var prepare =
        PrepareFlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(store.tso())
            .setVersion(version)
            .build();
    assertThat(await(txn().prepareFlashbackToVersion(prepare)).getError())
        .contains("below the GC safe point");
    assertThat(prewrite(store.tso()).hasRegionError()).isFalse();
  }

  @Test
  void aFlashbackAlsoRejectsCommandsThatWriteNothing() {
    long start = store.tso();
    long commit = store.tso();
    prewrite(start);
    await(txn().commit(commitOf(start, commit)));
    long flashback = store.tso();
    var prepare =
        PrepareFlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(flashback)
            .setVersion(start)
            .build();
    assertThat(await(txn().prepareFlashbackToVersion(prepare)).getError()).isEmpty();

    var committed = await(txn().commit(commitOf(start, commit)));
    assertThat(committed.getRegionError().hasFlashbackInProgress()).isTrue();
    var status =
        CheckTxnStatusRequest.newBuilder()
            .setContext(CONTEXT)
            .setPrimaryKey(KEY)
            .setLockTs(start)
            .build();
    assertThat(await(txn().checkTxnStatus(status)).getRegionError().hasFlashbackInProgress())
        .isTrue();
    assertThat(
            await(txn().txnHeartBeat(heartBeatOf(flashback, 1)))
                .getRegionError()
                .getFlashbackInProgress()
                .getFlashbackStartTs())
        .isEqualTo(flashback);
    GetRequest get =
        GetRequest.newBuilder().setContext(CONTEXT).setKey(KEY).setVersion(store.tso()).build();
    List<GetResponse> gets = new CopyOnWriteArrayList<>();
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    txn()
        .getAll(
            List.of(get, get, get),
            (indexes, responses) -> {
              gets.addAll(responses);
              if (gets.size() == 3) {
                done.complete(true);
              }
            });
    await(done);
    assertThat(gets).allMatch(response -> response.getRegionError().hasFlashbackInProgress());

    var finish =
        FlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(flashback)
            .setCommitTs(store.tso())
            .setVersion(start)
            .build();
    assertThat(await(txn().flashbackToVersion(finish)).hasRegionError()).isFalse();
    assertThat(await(txn().commit(commitOf(start, commit))).hasRegionError()).isFalse();
  }

  @Test
  void aFlashbackWhoseWriteIsRejectedDoesNotReportSuccess() {
    long version = store.tso();
    prewrite(version);
    await(txn().commit(commitOf(version, store.tso())));
    long startTs = store.tso();
    var prepare =
        PrepareFlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(startTs)
            .setVersion(version);
    await(txn().prepareFlashbackToVersion(prepare.build()));
    var finish =
        FlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(startTs)
            .setCommitTs(store.tso())
            .setVersion(version)
            .build();

    var regionError = RegionErrors.flashbackInProgress(SingleEngineKv.REGION_ID, startTs);
    store.raftKv().failNextProposal(regionError);
    assertThat(await(txn().flashbackToVersion(finish)).getRegionError())
        .isEqualTo(regionError.error());

    assertThat(await(txn().flashbackToVersion(finish)).hasRegionError()).isFalse();
    assertThat(prewrite(store.tso()).hasRegionError()).isFalse();
  }

  @Test
  void flashbackWithAnotherStartTsDoesNotEndThePreparedOne() {
    long start = store.tso();
    long commit = store.tso();
    prewrite(start);
    await(txn().commit(commitOf(start, commit)));
    long other = store.tso();
    var prepare =
        PrepareFlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(store.tso())
            .setVersion(start)
            .build();
    assertThat(await(txn().prepareFlashbackToVersion(prepare)).getError()).isEmpty();

    var finish =
        FlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(other)
            .setCommitTs(store.tso())
            .setVersion(commit)
            .build();
    assertThat(await(txn().flashbackToVersion(finish)).getRegionError().hasFlashbackNotPrepared())
        .isTrue();
    var committed = await(txn().commit(commitOf(start, commit)));
    assertThat(committed.getRegionError().hasFlashbackInProgress()).isTrue();
  }

  @Test
  void aCommandForAnUnknownRegionFailsWithoutWaitingForLatches() {
    store.raftKv().holdProposals();
    var first = txn().prewrite(prewriteOf(store.tso()).build());
    Context unknownRegion = CONTEXT.toBuilder().setRegionId(99).build();
    var second = txn().prewrite(prewriteOf(store.tso()).setContext(unknownRegion).build());
    assertThat(await(second).getRegionError().hasRegionNotFound()).isTrue();
    while (store.raftKv().heldProposals() == 0) {
      Thread.onSpinWait();
    }
    store.raftKv().releaseProposals();
    assertThat(await(first).getErrorsList()).isEmpty();
  }

  @Test
  void anAlmostFullDiskAcceptsHeartbeatsAndCommits() {
    long start = store.tso();
    prewrite(start);
    store.raftKv().setAlmostFull(true);
    assertThat(prewrite(start).hasRegionError()).as("repeated, writes nothing").isFalse();
    var extended = await(txn().txnHeartBeat(heartBeatOf(start, 9_000)));
    assertThat(extended.hasRegionError()).isFalse();
    assertThat(extended.getLockTtl()).isEqualTo(9_000);
    assertThat(await(txn().commit(commitOf(start, store.tso()))).hasRegionError()).isFalse();
    assertThat(prewrite(store.tso()).getRegionError().hasDiskFull()).isTrue();
  }

  /** A command that throws must release its latches, or later commands on the key would hang. */
  @Test
  void aCommandThatThrowsFailsAndReleasesItsLatches() {
    store.raftKv().breakNextSnapshot(new StackOverflowError("expected by the test"));
    assertThat(txn().prewrite(prewriteOf(store.tso()).build()))
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableThat()
        .withCauseInstanceOf(StackOverflowError.class);
    assertThat(prewrite(store.tso()).getErrorsList()).isEmpty();
  }

  @Test
  void aReadThatThrowsFailsItsRequest() {
    store.raftKv().breakNextSnapshot(new StackOverflowError("expected by the test"));
    GetRequest get =
        GetRequest.newBuilder().setContext(CONTEXT).setKey(KEY).setVersion(store.tso()).build();
    assertThat(txn().get(get))
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableThat()
        .withCauseInstanceOf(StackOverflowError.class);
    assertThat(await(txn().get(get)).getNotFound()).isTrue();
  }
}
