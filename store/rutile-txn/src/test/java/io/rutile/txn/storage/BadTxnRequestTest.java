package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest.ForUpdateTSConstraint;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends invalid requests. Each must get its typed error and write nothing. The region covers the
 * keys from "c" to "x".
 */
class BadTxnRequestTest {
  private static final Context CONTEXT =
      Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final ByteString OUTSIDE = ByteString.copyFromUtf8("a");
  private static final int UNKNOWN = 99;

  private final TestStorage store =
      new TestStorage(
          APIVersion.V1, KeyCodec.encode(new byte[] {'c'}), KeyCodec.encode(new byte[] {'x'}));

  /** Sends one request. */
  private interface Call extends Function<TxnKv, CompletionStage<? extends Message>> {}

  @AfterEach
  void close() {
    store.close();
  }

  private static Arguments bad(String description, Call call, String error) {
    return arguments(named(description, call), error);
  }

  private static PrewriteRequest.Builder prewrite(Mutation.Builder... mutations) {
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(10)
            .setLockTtl(3000)
            .setPrimaryLock(KEY);
    for (Mutation.Builder mutation : mutations) {
      request.addMutations(mutation);
    }
    return request;
  }

  private static Mutation.Builder put() {
    return mutation(Op.Put);
  }

  private static Mutation.Builder mutation(Op op) {
    return Mutation.newBuilder().setOp(op).setKey(KEY).setValue(KEY);
  }

  private static Call prewriteCall(PrewriteRequest.Builder request) {
    return txn -> txn.prewrite(request.build());
  }

  private static Call lockCall(long startTs, long forUpdateTs, Mutation.Builder... mutations) {
    PessimisticLockRequest.Builder request =
        PessimisticLockRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .setForUpdateTs(forUpdateTs)
            .setPrimaryLock(KEY);
    for (Mutation.Builder mutation : mutations) {
      request.addMutations(mutation);
    }
    return txn -> txn.pessimisticLock(request.build());
  }

  private static Call flushCall(long generation, Mutation.Builder... mutations) {
    FlushRequest.Builder request =
        FlushRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(10)
            .setPrimaryKey(KEY)
            .setGeneration(generation);
    for (Mutation.Builder mutation : mutations) {
      request.addMutations(mutation);
    }
    return txn -> txn.flush(request.build());
  }

  private static Call commitCall(long startTs, long commitTs, ByteString key) {
    return txn ->
        txn.commit(
            CommitRequest.newBuilder()
                .setContext(CONTEXT)
                .setStartVersion(startTs)
                .setCommitVersion(commitTs)
                .addKeys(key)
                .build());
  }

  private static Call resolveCall(long startTs, long commitTs) {
    return txn ->
        txn.resolveLock(
            ResolveLockRequest.newBuilder()
                .setContext(CONTEXT)
                .setStartVersion(startTs)
                .setCommitVersion(commitTs)
                .addKeys(KEY)
                .build());
  }

  private static Call getCall(Context.Builder context, long version) {
    return txn ->
        txn.get(
            GetRequest.newBuilder().setContext(context).setKey(KEY).setVersion(version).build());
  }

  static Stream<Arguments> prewrites() {
    return Stream.of(
        bad("no mutations", prewriteCall(prewrite()), "request has no mutations"),
        bad(
            "start_ts 0",
            prewriteCall(prewrite(put()).setStartVersion(0)),
            "start_ts must not be 0"),
        bad(
            "an unknown op",
            prewriteCall(prewrite(put().setOpValue(UNKNOWN))),
            "mutation op UNRECOGNIZED cannot be prewritten"),
        bad(
            "one good and one bad op",
            prewriteCall(prewrite(put(), mutation(Op.Rollback))),
            "mutation op Rollback cannot be prewritten"),
        bad(
            "pessimistic without actions",
            prewriteCall(prewrite(put()).setForUpdateTs(10)),
            "fewer pessimistic_actions than mutations"),
        bad(
            "an unknown action",
            prewriteCall(prewrite(put()).setForUpdateTs(10).addPessimisticActionsValue(UNKNOWN)),
            "unknown pessimistic action"),
        bad(
            "CheckNotExists in a pessimistic transaction",
            prewriteCall(
                prewrite(mutation(Op.CheckNotExists))
                    .setForUpdateTs(10)
                    .addPessimisticActions(PessimisticAction.SKIP_PESSIMISTIC_CHECK)),
            "CheckNotExists is not allowed in a pessimistic transaction"),
        bad(
            "a shared lock with 1PC",
            prewriteCall(
                prewrite(mutation(Op.SharedLock))
                    .setForUpdateTs(10)
                    .addPessimisticActions(PessimisticAction.DO_PESSIMISTIC_CHECK)
                    .setTryOnePc(true)),
            "SharedLock requires a pessimistic transaction with two-phase commit"),
        bad(
            "a constraint beyond the last mutation",
            prewriteCall(
                prewrite(put())
                    .addForUpdateTsConstraints(ForUpdateTSConstraint.newBuilder().setIndex(1))),
            "for_update_ts constraint refers to a mutation index that is out of range"),
        bad(
            "a key of another region",
            prewriteCall(prewrite(put(), put().setKey(OUTSIDE))),
            "key_not_in_region"));
  }

  static Stream<Arguments> others() {
    return Stream.of(
        bad("lock without keys", lockCall(10, 10), "request has no mutations"),
        bad("lock by Put", lockCall(10, 10, put()), "mutation op Put is not a pessimistic lock"),
        bad(
            "lock by an unknown op",
            lockCall(10, 10, put().setOpValue(UNKNOWN)),
            "mutation op UNRECOGNIZED is not a pessimistic lock"),
        bad(
            "lock at for_update_ts 0",
            lockCall(10, 0, mutation(Op.PessimisticLock)),
            "for_update_ts must not be 0"),
        bad(
            "lock in another region",
            lockCall(10, 10, mutation(Op.PessimisticLock).setKey(OUTSIDE)),
            "key_not_in_region"),
        bad("flush without mutations", flushCall(1), "request has no mutations"),
        bad("flush of generation 0", flushCall(0, put()), "generation should be greater than 0"),
        bad(
            "flush of a shared lock",
            flushCall(1, mutation(Op.SharedLock)),
            "SharedLock cannot be flushed"),
        bad("commit of start_ts 0", commitCall(0, 11, KEY), "start_ts must not be 0"),
        bad("commit_ts equal to start_ts", commitCall(10, 10, KEY), "InvalidTxnTso"),
        bad("commit_ts below start_ts", commitCall(10, 9, KEY), "InvalidTxnTso"),
        bad("commit in another region", commitCall(10, 11, OUTSIDE), "key_not_in_region"),
        bad("resolve with commit_ts equal to start_ts", resolveCall(10, 10), "InvalidTxnTso"),
        bad("resolution of start_ts 0", resolveCall(0, 0), "start_ts must not be 0"),
        bad(
            "status of a primary in another region",
            txn ->
                txn.checkTxnStatus(
                    CheckTxnStatusRequest.newBuilder()
                        .setContext(CONTEXT)
                        .setPrimaryKey(OUTSIDE)
                        .setLockTs(10)
                        .setCurrentTs(11)
                        .setRollbackIfNotExist(true)
                        .build()),
            "key_not_in_region"),
        bad(
            "heartbeat of a primary in another region",
            txn ->
                txn.txnHeartBeat(
                    TxnHeartBeatRequest.newBuilder()
                        .setContext(CONTEXT)
                        .setPrimaryLock(OUTSIDE)
                        .setStartVersion(10)
                        .setAdviseLockTtl(1000)
                        .build()),
            "key_not_in_region"),
        bad(
            "secondaries of start_ts 0",
            txn ->
                txn.checkSecondaryLocks(
                    CheckSecondaryLocksRequest.newBuilder()
                        .setContext(CONTEXT)
                        .addKeys(KEY)
                        .build()),
            "start_ts must not be 0"),
        bad(
            "pessimistic rollback of start_ts 0",
            txn ->
                txn.pessimisticRollback(
                    PessimisticRollbackRequest.newBuilder()
                        .setContext(CONTEXT)
                        .addKeys(KEY)
                        .build()),
            "start_ts must not be 0"),
        bad(
            "stale read at ts 0",
            getCall(CONTEXT.toBuilder().setStaleRead(true), 0),
            "a stale read needs a timestamp"),
        bad(
            "read in the mode of another API version",
            getCall(CONTEXT.toBuilder().setApiVersion(APIVersion.V2), 10),
            "ApiVersionNotMatched"));
  }

  @ParameterizedTest
  @MethodSource({"prewrites", "others"})
  void isRejectedWithItsErrorAndWritesNothing(Call call, String error) {
    Message response = await(call.apply(store.storage().txn()));
    assertThat(response.toString().replace("\\\"", "\"")).contains(error);
    for (Cf cf : Cf.data()) {
      try (EngineIterator records =
          store.engine().iterator(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
        assertThat(records.seekToFirst()).as("a record in %s", cf).isFalse();
      }
    }
  }
}
