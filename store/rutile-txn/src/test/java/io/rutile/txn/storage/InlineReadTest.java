package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchGetResponse;
import io.rutile.proto.kvrpcpb.CommandPri;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.request.InlineLoop;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.testing.SingleEngineKv;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which reads finish on the calling thread with RocksDB, and that the others stay correct.
 */
class InlineReadTest {
  private static final long READ_TS = 100;
  private static final Context CONTEXT =
      Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();
  private static final ByteString VALUE = ByteString.copyFromUtf8("value");

  private final ManualTimers clock = new ManualTimers(1_700_000_000_000L);
  private final ManualPool pool = new ManualPool();
  private final MemoryQuota memory = new MemoryQuota(64 << 20);
  private RocksKvEngine engine;
  private SingleEngineKv kv;
  private TxnStorage storage;

  @BeforeEach
  void open(@TempDir Path directory) {
    engine = RocksKvEngine.open(directory, RocksConfig.small());
    kv = new SingleEngineKv(engine);
    storage =
        TxnStorage.start(
            new StorageOptions(
                StorageOptions.Settings.defaults(APIVersion.V1, 2),
                kv,
                engine,
                count -> CompletableFuture.completedFuture(READ_TS),
                DeadlockTransport.NONE,
                clock,
                clock,
                (name, threads, tasks) -> pool,
                new MetricRegistry(),
                memory));
  }

  @AfterEach
  void close() {
    int handles = engine.openHandles();
    storage.close();
    engine.close();
    assertThat(handles).as("leaked cursors and snapshots").isZero();
    assertThat(memory.usedBytes()).isZero();
  }

  @Test
  void aColdReadMovesToThePoolAndTheNextOneIsInline() {
    commit(Op.Put, keys(0, 10), VALUE, 10);
    moveToDisk(Cf.WRITE);

    BatchGetResponse cold = onPool(() -> batchGet(keys(0, 12)));
    BatchGetResponse warm = inline(() -> batchGet(keys(0, 12)));

    assertThat(cold.getPairsList()).hasSize(10).isEqualTo(warm.getPairsList());
    assertThat(inline(() -> get(CONTEXT, 3)).getValue()).isEqualTo(VALUE);
    assertThat(inline(() -> get(CONTEXT, 11)).getNotFound()).isTrue();
    assertThat(inline(() -> scan(20)).getPairsCount()).isEqualTo(10);
  }

  @Test
  void anAbandonedAttemptIsNotBilled() {
    commit(Op.Put, keys(5, 10), ByteString.copyFrom(new byte[1000]), 10);
    commit(Op.Put, keys(0, 5), VALUE, 20);
    moveToDisk(Cf.DEFAULT);

    BatchGetResponse response = onPool(() -> batchGet(keys(0, 10)));

    assertThat(response.getPairsCount()).isEqualTo(10);
    assertThat(response.getExecDetailsV2().getScanDetailV2().getProcessedVersions()).isEqualTo(10);
  }

  @Test
  void aLockThatIsNotCachedIsNotMissed() {
    commit(Op.Put, keys(0, 10), VALUE, 10);
    prewrite(Op.Put, keys(4, 5), VALUE, 20);
    moveToDisk(Cf.LOCK);

    assertThat(onPool(() -> scan(20)).getPairs(4).getError().hasLocked()).isTrue();
  }

  @Test
  void aScanOverManyDeletedRowsExceedsItsBudget() {
    commit(Op.Del, keys(0, 10_000), ByteString.EMPTY, 10);
    commit(Op.Put, keys(10_000, 10_001), VALUE, 20);

    assertThat(onPool(() -> scan(1)).getPairsCount()).isEqualTo(1);
  }

  @Test
  void aKeyOnlyScanThatCopiesLargeValuesExceedsItsBudget() {
    RawPutRequest.Builder put =
        RawPutRequest.newBuilder()
            .setContext(CONTEXT)
            .setValue(ByteString.copyFrom(new byte[400 << 10]));
    for (ByteString key : keys(0, 20)) {
      runAndAwait(storage.raw().put(put.setKey(key).build()));
    }
    RawScanRequest.Builder scan =
        RawScanRequest.newBuilder().setContext(CONTEXT).setKeyOnly(true).setReverse(true);

    assertThat(inline(() -> storage.raw().scan(scan.setLimit(2).build())).getKvsCount())
        .isEqualTo(2);
    assertThat(onPool(() -> storage.raw().scan(scan.setLimit(20).build())).getKvsCount())
        .isEqualTo(20);
  }

  @Test
  void aLargeResponseIsBuiltOnThePool() {
    commit(Op.Put, keys(0, 1), ByteString.copyFrom(new byte[1 << 20]), 10);

    assertThat(onPool(() -> get(CONTEXT, 0)).getValue().size()).isEqualTo(1 << 20);
  }

  @Test
  void lowPriorityAndLargeReadsRunOnThePool() {
    onPool(() -> get(CONTEXT.toBuilder().setPriority(CommandPri.Low).build(), 0));
    onPool(() -> batchGet(keys(0, 1000)));
    onPool(() -> scan(1000));
    inline(() -> get(CONTEXT, 0));
  }

  @Test
  void remainingReadsMoveToThePoolWhenTheInlineBudgetIsSpent() {
    List<CompletableFuture<GetResponse>> responses = new ArrayList<>();
    RequestScope.run(
        this::spendAMillisecond,
        () -> false,
        new InlineLoop(Runnable::run, _ -> {}),
        () -> {
          for (int key = 0; key < 5; key++) {
            responses.add(get(CONTEXT, key).toCompletableFuture());
          }
        });

    assertThat(responses.get(3)).isDone();
    assertThat(responses.getLast()).isNotDone();
    pool.runAll();
    assertThat(responses.getLast()).isDone();
  }

  @Test
  void latchWaiterMovesToThePoolIfTheInlineBudgetWasSpentMeanwhile() {
    InlineLoop loop = new InlineLoop(Runnable::run, _ -> {});
    List<CompletionStage<PessimisticLockResponse>> waiting = new ArrayList<>();
    kv.holdProposals();
    CompletableFuture<PrewriteResponse> holder =
        submit(() -> startPrewrite(Op.Put, keys(0, 1), VALUE, 20));
    RequestScope.run(() -> false, () -> false, loop, () -> waiting.add(lock(0, 30)));
    for (int i = 0; i < 4; i++) {
      RequestScope.run(this::spendAMillisecond, () -> false, loop, () -> await(get(CONTEXT, 5)));
    }
    assertThat(pool.queued()).isZero();

    kv.releaseProposals();

    assertThat(holder).isDone();
    assertThat(pool.queued()).isOne();
    pool.runAll();
    clock.advanceNanos(2_000_000_000L);
    assertThat(runAndAwait(waiting.getFirst()).getErrors(0).hasLocked()).isTrue();
  }

  /**
   * Replaces the cancellation check, which the executor calls during a read, so that each check
   * takes a millisecond.
   */
  private boolean spendAMillisecond() {
    clock.advanceNanos(1_000_000);
    return false;
  }

  @Test
  void aShortCommandRunsInlineUpToItsProposal() {
    assertThat(inline(() -> lock(3, 20)).getErrorsList()).isEmpty();
    assertThat(inline(() -> startPrewrite(Op.Put, keys(0, 2), VALUE, 30)).getErrorsList())
        .isEmpty();
    assertThat(onPool(() -> startPrewrite(Op.Put, keys(10, 1000), VALUE, 40)).getErrorsList())
        .isEmpty();
  }

  @Test
  void aColdCommandMovesToThePoolAndFindsItsConflict() {
    commit(Op.Put, keys(0, 10), VALUE, 10);
    moveToDisk(Cf.WRITE);

    PessimisticLockResponse response = onPool(() -> lock(3, 5));

    assertThat(response.getErrors(0).getConflict().getConflictCommitTs()).isEqualTo(11);
  }

  @Test
  void anAbandonedPrewriteWithdrawsItsMemoryLocks() {
    commit(Op.Put, keys(5, 6), VALUE, 10);
    moveToDisk(Cf.WRITE);
    PrewriteRequest request =
        prewriteOf(Op.Put, keys(0, 6), VALUE, 20).setUseAsyncCommit(true).build();

    CompletableFuture<PrewriteResponse> response = submit(() -> storage.txn().prewrite(request));
    assertThat(response).isNotDone();
    // A read checks the memory locks first, so it would report any memory lock that was left
    // behind.
    CompletableFuture<GetResponse> read = submit(() -> get(CONTEXT, 0));
    pool.runAll();
    assertThat(await(read).hasError()).isFalse();

    // The prewrite must commit above the read that saw no lock.
    assertThat(await(response).getMinCommitTs()).isGreaterThan(READ_TS);
  }

  private CompletionStage<PessimisticLockResponse> lock(int row, long startTs) {
    ByteString key = keys(row, row + 1).getFirst();
    return storage
        .txn()
        .pessimisticLock(
            PessimisticLockRequest.newBuilder()
                .setContext(CONTEXT)
                .addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(key))
                .setPrimaryLock(key)
                .setStartVersion(startTs)
                .setForUpdateTs(startTs)
                .build());
  }

  /** A flush alone is not enough: RocksDB rewrites that file later, which makes it cold again. */
  private void moveToDisk(Cf cf) {
    engine.flush();
    engine.compactRange(cf, Bytes.EMPTY, Bytes.EMPTY, true);
  }

  private <R> R runAndAwait(CompletionStage<R> response) {
    pool.runAll();
    return await(response);
  }

  private <R> R inline(Supplier<CompletionStage<R>> read) {
    CompletableFuture<R> response = submit(read);
    assertThat(response).isDone();
    return response.join();
  }

  private <R> R onPool(Supplier<CompletionStage<R>> read) {
    CompletableFuture<R> response = submit(read);
    assertThat(response).isNotDone();
    pool.runAll();
    return await(response);
  }

  private <R> CompletableFuture<R> submit(Supplier<CompletionStage<R>> read) {
    List<CompletionStage<R>> response = new ArrayList<>();
    long blockReads = engine.readCounters().blockReads();
    RequestScope.run(
        () -> false,
        () -> false,
        new InlineLoop(Runnable::run, _ -> {}),
        () -> response.add(read.get()));
    assertThat(engine.readCounters().blockReads()).isEqualTo(blockReads);
    return response.getFirst().toCompletableFuture();
  }

  private CompletionStage<GetResponse> get(Context context, int row) {
    ByteString key = keys(row, row + 1).getFirst();
    return storage
        .txn()
        .get(GetRequest.newBuilder().setContext(context).setKey(key).setVersion(READ_TS).build());
  }

  private CompletionStage<BatchGetResponse> batchGet(List<ByteString> keys) {
    BatchGetRequest.Builder request = BatchGetRequest.newBuilder().setContext(CONTEXT);
    return storage.txn().batchGet(request.addAllKeys(keys).setVersion(READ_TS).build());
  }

  private CompletionStage<ScanResponse> scan(int limit) {
    ScanRequest.Builder request = ScanRequest.newBuilder().setContext(CONTEXT);
    return storage.txn().scan(request.setLimit(limit).setVersion(READ_TS).build());
  }

  private void prewrite(Op op, List<ByteString> keys, ByteString value, long startTs) {
    assertThat(runAndAwait(startPrewrite(op, keys, value, startTs)).getErrorsList()).isEmpty();
  }

  private CompletionStage<PrewriteResponse> startPrewrite(
      Op op, List<ByteString> keys, ByteString value, long startTs) {
    return storage.txn().prewrite(prewriteOf(op, keys, value, startTs).build());
  }

  private static PrewriteRequest.Builder prewriteOf(
      Op op, List<ByteString> keys, ByteString value, long startTs) {
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .setContext(CONTEXT)
            .setPrimaryLock(keys.getFirst())
            .setStartVersion(startTs);
    keys.forEach(
        key -> request.addMutations(Mutation.newBuilder().setOp(op).setKey(key).setValue(value)));
    return request;
  }

  private void commit(Op op, List<ByteString> keys, ByteString value, long startTs) {
    prewrite(op, keys, value, startTs);
    CommitRequest request =
        CommitRequest.newBuilder()
            .setContext(CONTEXT)
            .addAllKeys(keys)
            .setStartVersion(startTs)
            .setCommitVersion(startTs + 1)
            .build();
    assertThat(runAndAwait(storage.txn().commit(request)).hasError()).isFalse();
  }

  private static List<ByteString> keys(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(row -> ByteString.copyFromUtf8("k" + (100_000 + row)))
        .toList();
  }

  /** Runs tasks only in {@link #runAll}. */
  private static final class ManualPool implements TaskPool {
    private final Queue<Runnable> tasks = new ArrayDeque<>();

    void runAll() {
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
    }

    @Override
    public boolean offer(Priority priority, Runnable task) {
      return tasks.add(task);
    }

    @Override
    public void resume(Priority priority, Runnable task) {
      tasks.add(task);
    }

    @Override
    public long estimatedWaitNanos() {
      return 0;
    }

    @Override
    public int queued() {
      return tasks.size();
    }

    @Override
    public void close() {}
  }
}
