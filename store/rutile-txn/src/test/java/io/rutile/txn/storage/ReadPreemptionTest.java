package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.region.ReadGuard;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.command.ReadEnv;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.pool.PoolMetrics;
import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.testing.TestStorage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs reads on the real read pool. Its clock is manual, and the long queries advance it. */
@Timeout(60)
class ReadPreemptionTest {
  private static final int QUERIES = 100;
  private static final Duration DAY = Duration.ofDays(1);

  private final MemoryQuota memory = new MemoryQuota(64 << 20);
  private final TestStorage store = new TestStorage(APIVersion.V1, memory);
  private final AtomicBoolean done = new AtomicBoolean();
  private final AtomicInteger started = new AtomicInteger();
  private final AtomicInteger maxStarted = new AtomicInteger();
  private final AtomicInteger attempts = new AtomicInteger();

  @AfterEach
  void close() {
    store.close();
    assertThat(started).hasValue(0);
    assertThat(memory.usedBytes()).isZero();
  }

  private record FakeQuery(Consumer<ReadEnv> body) implements ReadCommand<GetResponse> {
    @Override
    public String tag() {
      return "long_query";
    }

    @Override
    public Context context() {
      return Context.getDefaultInstance();
    }

    @Override
    public ReadGuard guard() {
      return ReadGuard.LEADER;
    }

    @Override
    public void beforeSnapshot(ConcurrencyManager concurrency) {}

    @Override
    public GetResponse read(ReadEnv env) {
      body.accept(env);
      return GetResponse.getDefaultInstance();
    }

    @Override
    public GetResponse failure(TxnException exception) {
      throw exception;
    }

    @Override
    public GetResponse regionError(Error error) {
      return GetResponse.newBuilder().setRegionError(error).build();
    }
  }

  private CompletableFuture<GetResponse> query(Duration timeout, Consumer<ReadEnv> body) {
    return store.storage().query(new FakeQuery(body), timeout).toCompletableFuture();
  }

  /** Starts queries that use CPU until the test is done. */
  private List<CompletableFuture<GetResponse>> longQueries(int count, Duration timeout) {
    return Stream.generate(() -> query(timeout, this::spin)).limit(count).toList();
  }

  private void spin(ReadEnv env) {
    attempts.incrementAndGet();
    maxStarted.accumulateAndGet(started.incrementAndGet(), Math::max);
    try {
      env.memory().reserve(300 << 10);
      while (!done.get()) {
        advance(100_000);
        env.checkpoint();
      }
    } finally {
      started.decrementAndGet();
    }
  }

  private synchronized void advance(long nanos) {
    store.clock().advanceNanos(nanos);
  }

  private static void awaitAtLeast(AtomicInteger counter, int value) {
    Awaitility.await().pollInterval(Duration.ofMillis(2)).until(() -> counter.get() >= value);
  }

  /** Most of the long queries cannot be suspended, and so restart. */
  @Test
  void shortReadsPassLongQueriesWhichAllComplete() {
    List<CompletableFuture<GetResponse>> queries = longQueries(QUERIES, DAY);
    awaitAtLeast(attempts, QUERIES);

    assertThat(await(query(DAY, _ -> {})).hasRegionError()).isFalse();
    scans(10_000).forEach(scan -> await(scan));

    assertThat(queries).noneMatch(CompletableFuture::isDone);
    done.set(true);
    queries.forEach(query -> assertThat(await(query).hasRegionError()).isFalse());
    assertThat(maxStarted).hasValueBetween(5, 44);
    assertThat(attempts).hasValueGreaterThan(QUERIES);
  }

  @Test
  void aScanThatRestartsReturnsEveryRow() {
    RawBatchPutRequest.Builder put = RawBatchPutRequest.newBuilder();
    for (int i = 10_000; i < 15_000; i++) {
      ByteString key = ByteString.copyFromUtf8("k" + i);
      put.addPairsBuilder().setKey(key).setValue(key);
    }
    await(store.storage().raw().batchPut(put.build()));
    longQueries(QUERIES, DAY);
    awaitAtLeast(attempts, QUERIES);
    long handled = store.storage().readPool().handled();

    // Each of the scan's checkpoints ends a slice.
    BooleanSupplier slow =
        () -> {
          advance(2_000_000);
          return false;
        };
    var scan = new CompletableFuture<RawScanResponse>();
    RawScanRequest all = RawScanRequest.newBuilder().setLimit(10_000).build();
    RequestScope.run(
        slow, () -> false, null, () -> store.storage().raw().scan(all).thenAccept(scan::complete));
    Awaitility.await().until(() -> store.storage().readPool().handled() > handled);
    assertThat(scan).isNotDone();

    done.set(true);
    assertThat(await(scan).getKvsList()).isEqualTo(put.getPairsList());
  }

  @Test
  void waitingQueriesEndWhenTheirClientLeaves() {
    AtomicBoolean gone = new AtomicBoolean();
    List<CompletableFuture<GetResponse>> queries = new ArrayList<>();
    RequestScope.run(gone::get, () -> false, null, () -> queries.addAll(longQueries(QUERIES, DAY)));
    List<CompletableFuture<GetResponse>> others = longQueries(QUERIES, DAY);
    awaitAtLeast(attempts, 2 * QUERIES);
    gone.set(true);
    assertFail(queries, "deadline is exceeded");
    assertThat(others).noneMatch(CompletableFuture::isDone);
  }

  @Test
  void queriesEndAtTheDefaultTimeout() {
    assertFail(longQueries(QUERIES, Duration.ofSeconds(1)), "deadline is exceeded");
  }

  @Test
  void closingAnswersRunningSuspendedAndQueuedQueries() {
    List<CompletableFuture<GetResponse>> queries = longQueries(QUERIES, DAY);
    awaitAtLeast(attempts, QUERIES);
    store.storage().close();
    assertFail(queries, "TiKV is Closing");
  }

  private static void assertFail(List<CompletableFuture<GetResponse>> queries, String error) {
    queries.forEach(query -> assertThat(await(query).toString()).contains(error));
  }

  @Test
  void getsAndSmallScansDoNotWaitForBlockedQueries() {
    CompletableFuture<Void> disk = new CompletableFuture<>();
    List<CompletableFuture<GetResponse>> queries =
        Stream.generate(() -> query(DAY, _ -> disk.join())).limit(QUERIES).toList();
    GetRequest get =
        GetRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setVersion(store.tso())
            .build();
    assertThat(await(store.storage().txn().get(get)).getNotFound()).isTrue();
    scans(256).forEach(scan -> await(scan));
    disk.complete(null);
    queries.forEach(query -> assertThat(await(query).hasRegionError()).isFalse());
  }

  @Test
  void largeBatchGetsAndSampledScansRunAsQueries() {
    CompletableFuture<Void> disk = new CompletableFuture<>();
    List<CompletableFuture<GetResponse>> queries =
        Stream.generate(() -> query(DAY, _ -> disk.join())).limit(QUERIES).toList();
    // The chunk size of client-go's raw BatchGet.
    List<ByteString> keys =
        IntStream.range(0, 512).mapToObj(i -> ByteString.copyFromUtf8("k" + i)).toList();
    BatchGetRequest.Builder batch = BatchGetRequest.newBuilder().setVersion(store.tso());
    ScanRequest sampled =
        ScanRequest.newBuilder().setVersion(store.tso()).setLimit(100).setSampleStep(100).build();
    List<CompletionStage<?>> large =
        List.of(
            store.storage().txn().batchGet(batch.clone().addAllKeys(keys).build()),
            store
                .storage()
                .raw()
                .batchGet(RawBatchGetRequest.newBuilder().addAllKeys(keys).build()),
            store.storage().txn().encodedScan(sampled));

    // As lookups, the large reads would have been served before this one.
    await(store.storage().txn().batchGet(batch.addAllKeys(keys.subList(0, 100)).build()));
    try {
      assertThat(large).noneMatch(read -> read.toCompletableFuture().isDone());
    } finally {
      disk.complete(null);
    }
    large.forEach(read -> await(read));
    queries.forEach(query -> assertThat(await(query).hasRegionError()).isFalse());
  }

  @Test
  void queriesAreReportedAsTheCoprocessorPool() {
    await(query(DAY, _ -> assertThat(Thread.currentThread().getName()).startsWith("query-")));
    TaskPool pool = store.storage().readPool();
    Awaitility.await().until(() -> pool.handled() == 1);
    List<String> lines = new ArrayList<>();
    new PoolMetrics(pool, pool, List.of())
        .read((name, labels, value) -> lines.add(name + " " + labels.get("name") + " " + value));
    assertThat(lines)
        .contains(
            "tikv_futurepool_pending_task_total cop-normal 0.0",
            "tikv_futurepool_handled_task_total cop-normal 1.0",
            "tikv_futurepool_handled_task_total unified-read-pool 0.0");
  }

  @Test
  void theThreadCountAndQueueLimitChangeOnline() {
    store.storage().setThreads(new StorageOptions.Reads(1, 2), 1);
    CompletableFuture<Void> disk = new CompletableFuture<>();
    Consumer<ReadEnv> blocked =
        _ -> {
          attempts.incrementAndGet();
          disk.join();
        };
    List<CompletableFuture<GetResponse>> queries =
        Stream.generate(() -> query(DAY, blocked)).limit(4).toList();
    assertFail(List.of(queries.getLast()), "server_is_busy");
    assertThat(store.storage().readPool().queued()).isEqualTo(2);

    store.storage().setThreads(new StorageOptions.Reads(3, 2), 1);
    awaitAtLeast(attempts, 3);
    disk.complete(null);
  }

  private List<CompletionStage<?>> scans(int limit) {
    TxnStorage storage = store.storage();
    return List.of(
        storage
            .txn()
            .encodedScan(ScanRequest.newBuilder().setVersion(store.tso()).setLimit(limit).build()),
        storage.raw().encodedScan(RawScanRequest.newBuilder().setLimit(limit).build()),
        storage
            .raw()
            .encodedBatchScan(
                RawBatchScanRequest.newBuilder()
                    .addRanges(KeyRange.getDefaultInstance())
                    .setEachLimit(limit)
                    .build()));
  }
}
