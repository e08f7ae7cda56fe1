package io.rutile.verify.client;

import static io.rutile.cli.testing.OneNode.LONG_TIMEOUT;
import static io.rutile.client.TransactionOptions.OPTIMISTIC;
import static io.rutile.client.TransactionOptions.PESSIMISTIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.ConflictException;
import io.rutile.client.KeyExistsException;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.RejectedException;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.client.Sequence;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionListener;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UnavailableException;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.verify.workload.CommitMode;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the application client's transactions and snapshots against a real store and PD. */
@Timeout(180)
class TransactionsTest {
  private static final Bytes ONE = Bytes.ofLong(1);
  private static final Bytes TWO = Bytes.ofLong(2);
  private static final TransactionOptions PESSIMISTIC_LONG_TTL =
      PESSIMISTIC.withLockTtl(LONG_TIMEOUT);

  @TempDir static Path directory;
  private static OneNode cluster;
  private static Rutile db;
  private static int tests;

  /** Two keys that no other test uses, in different regions. */
  private final Bytes left = Bytes.of("a" + ++tests + "/");

  private final Bytes right = Bytes.of("x" + tests + "/");

  @BeforeAll
  static void start() {
    cluster = OneNode.start(directory, Map.of());
    db = cluster.db();
    cluster.split("m", false);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  static List<CommitMode> modes() {
    return CommitMode.ALL;
  }

  @ParameterizedTest
  @MethodSource("modes")
  void concurrentIncrementsAreNotLost(CommitMode mode) {
    Bytes sameRegionKey = left.concat(ONE);
    TransactionOptions options = mode.options().withLockTtl(LONG_TIMEOUT);
    try (ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, 12)
          .mapToObj(i -> List.of(left, i % 2 == 0 ? right : sameRegionKey))
          .map(keys ->
              CompletableFuture.runAsync(
                  () -> db.update(options, txn -> keys.forEach(key -> increment(txn, key))),
                  callers))
          .toList()
          .forEach(CompletableFuture::join);
    }

    assertThat(db.snapshot().getAll(List.of(left, sameRegionKey, right)).values())
        .map(Bytes::toLong)
        .containsExactly(12L, 6L, 6L);
    awaitNoLocks();
  }

  private static void increment(Transaction txn, Bytes key) {
    txn.put(key, Bytes.ofLong(txn.get(key).map(Bytes::toLong).orElse(0L) + 1));
  }

  @Test
  void runAsyncRetriesConflicts() {
    AtomicInteger attempts = new AtomicInteger();
    CompletableFuture<Long> result =
        db.runAsync(txn ->
            txn.getAsync(left)
                .thenApply(value -> {
                  if (attempts.incrementAndGet() == 1) {
                    db.update(other -> other.put(left, ONE));
                  }
                  long next = value.map(Bytes::toLong).orElse(0L) + 1;
                  txn.put(left, Bytes.ofLong(next));
                  return next;
                }));

    assertThat(result.join()).isEqualTo(2);
    assertThat(attempts).hasValue(2);
  }

  @Test
  void runGivesUpAtTheRetryTimeout() {
    Consumer<Transaction> alwaysLoses =
        txn -> {
          txn.put(left, ONE);
          db.update(other -> other.put(left, TWO));
        };

    assertThatThrownBy(
            () -> db.update(OPTIMISTIC.withRetryTimeout(Duration.ofMillis(50)), alwaysLoses))
        .isInstanceOfSatisfying(ConflictException.class, e -> assertThat(e.key()).contains(left))
        .hasMessageContaining("gave up after")
        .hasMessageContaining("write conflict on key \"" + left + '"');
  }

  @Test
  void anExceptionOfTheBodyRollsBackAndIsRethrown() {
    RuntimeException failure = new IllegalStateException("insufficient funds");
    Function<Transaction, CompletableFuture<Void>> body =
        txn -> {
          increment(txn, left);
          throw failure;
        };

    assertThatThrownBy(() -> db.run(PESSIMISTIC_LONG_TTL, body)).isSameAs(failure);
    assertThatThrownBy(db.runAsync(PESSIMISTIC_LONG_TTL, body)::join).cause().isSameAs(failure);
    awaitNoLocks();
    assertThat(db.snapshot().get(left)).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("modes")
  void anInsertOfAnExistingKeyFailsWithoutARetry(CommitMode mode) {
    db.update(mode.options(), txn -> txn.insert(right, Bytes.EMPTY));
    Consumer<Transaction> duplicateInsert =
        txn -> {
          txn.put(left, ONE);
          txn.insert(right, ONE);
        };

    assertThatThrownBy(() -> db.update(mode.options(), duplicateInsert))
        .isInstanceOfSatisfying(KeyExistsException.class, e -> assertThat(e.key()).contains(right));
    awaitNoLocks();
    assertThat(db.snapshot().getAll(List.of(left, right))).isEqualTo(Map.of(right, Bytes.EMPTY));
  }

  @Test
  void aPessimisticWriteConflictsOnlyIfItMayDependOnAScan() {
    try (Transaction blind = db.begin(PESSIMISTIC_LONG_TTL);
        Transaction scanning = db.begin(PESSIMISTIC_LONG_TTL)) {
      assertThat(scanning.scan(Range.prefix(left))).isEmpty();
      db.update(txn -> txn.put(left, ONE));
      blind.put(left, TWO);
      scanning.put(left, ONE);

      assertThatThrownBy(scanning::commit).isInstanceOf(ConflictException.class);
      assertThat(db.snapshot(blind.commit()).get(left)).contains(TWO);
    }
  }

  /**
   * Runs steps on one key: get, getAll, scan, lock and put. At step x, another transaction commits
   * a write to the key.
   */
  @ParameterizedTest(name = "pessimistic {0}: {1}")
  @CsvSource({
    "false, get put x lock, true", "false, put x lock, true", "false, get x lock put, true",
    "false, all x lock put, true", "false, x lock get put, true", "false, scan x lock put, true",
    "true, scan put x lock, true", "true, scan x get put, true", "true, x all scan put, true",
    "false, x lock put, false", "false, x lock put lock, false", "false, get x lock, false",
    "false, get lock put, false", "true, put x lock, false", "true, other x get put, false"
  })
  void aLockNeverHidesAConflict(boolean pessimistic, String steps, boolean conflicts) {
    try (Transaction txn =
        db.begin(pessimistic ? PESSIMISTIC_LONG_TTL : OPTIMISTIC.withLockTtl(LONG_TIMEOUT))) {
      for (String step : steps.split(" ", -1)) {
        switch (step) {
          case "get" -> txn.get(left);
          case "all" -> txn.getAll(List.of(left));
          case "scan" -> txn.scan(Range.prefix(left)).toList();
          case "other" -> txn.scan(Range.prefix(right)).toList();
          case "lock" -> txn.getForUpdate(left);
          case "put" -> txn.put(left, ONE);
          case "x" -> db.update(other -> other.put(left, TWO));
          default -> throw new IllegalArgumentException(step);
        }
      }
      if (conflicts) {
        assertThatThrownBy(txn::commit).isInstanceOf(ConflictException.class);
      } else {
        txn.commit();
      }
    }

    assertThat(db.snapshot().get(left)).contains(conflicts || !steps.contains("put") ? TWO : ONE);
    awaitNoLocks();
  }

  @ParameterizedTest
  @MethodSource("modes")
  void aCommitIsInTheNextSnapshotAfterAReadSlightlyAheadOfTheTso(CommitMode mode) {
    readAtFutureTs(cluster, Duration.ofMillis(200));
    db.update(mode.options(), txn -> txn.put(left, ONE));

    assertThat(db.snapshot().get(left)).contains(ONE);
  }

  @Test
  void aCommitFallsBackToTwoPhasesAfterAReadFarAheadOfTheTso(@TempDir Path clusterDirectory) {
    try (OneNode skewed = OneNode.start(clusterDirectory, Map.of())) {
      skewed.split("m", false);
      readAtFutureTs(skewed, Duration.ofSeconds(50));
      for (List<Bytes> keys : List.of(List.of(left), List.of(left, right))) {
        Transaction txn = skewed.db().begin();
        keys.forEach(key -> txn.put(key, ONE));
        long commitTs = txn.commit();

        assertThat(commitTs).isLessThan(txn.startTimestamp() + TimeStamp.compose(40_000, 0));
        assertThat(skewed.db().snapshot().getAll(keys)).hasSameSizeAs(keys);
      }
    }
  }

  /** Reads at a future timestamp, like a program with a fast clock. */
  private void readAtFutureTs(OneNode target, Duration lead) {
    GetRequest.Builder get =
        GetRequest.newBuilder()
            .setKey(toByteString(left))
            .setVersion(target.db().timestamp() + TimeStamp.compose(lead.toMillis(), 0));
    assertThat(target.send(left, Rpc.GET, c -> get.setContext(c).build()).hasError()).isFalse();
  }

  @Test
  void aDeadlockFailsOneOfItsTransactions() {
    try (Transaction first = db.begin(PESSIMISTIC_LONG_TTL);
        Transaction second = db.begin(PESSIMISTIC_LONG_TTL)) {
      first.get(left);
      second.get(right);
      CompletableFuture<?> firstWait = first.getAsync(right).whenComplete((_, _) -> first.close());
      CompletableFuture<?> secondWait =
          second.getAsync(left).whenComplete((_, _) -> second.close());

      assertThatThrownBy(CompletableFuture.allOf(firstWait, secondWait)::join)
          .cause()
          .isInstanceOfSatisfying(ConflictException.class, e -> assertThat(e.key()).isPresent())
          .hasMessageContaining("deadlock");
    }
  }

  @Test
  void aLockWaitTimesOutAndLeavesTheTransactionUsable() {
    try (Transaction holder = db.begin(PESSIMISTIC_LONG_TTL);
        Transaction waiter = db.begin(PESSIMISTIC_LONG_TTL.withTimeout(Duration.ofSeconds(1)))) {
      holder.get(left);

      assertThatThrownBy(() -> waiter.get(left)).isInstanceOf(UnavailableException.class);
      waiter.put(right, ONE);
    }
    awaitNoLocks();
  }

  @Test
  void commitThatHoldsLocksAbortsOnAPessimisticLock() {
    try (Transaction holder = db.begin(PESSIMISTIC_LONG_TTL);
        Transaction writer = db.begin()) {
      holder.get(right);
      writer.put(left, ONE);
      writer.put(right, ONE);

      assertThatThrownBy(writer::commit)
          .isInstanceOfSatisfying(ConflictException.class, e -> assertThat(e.key()).contains(right))
          .hasMessageContaining("locked by transaction " + holder.startTimestamp());
      assertThat(holder.get(left)).isEmpty();
    }
  }

  @Test
  void heartbeatsExtendTheLockOfALiveTransaction() {
    try (Transaction txn = db.begin(PESSIMISTIC.withLockTtl(Duration.ofMillis(60)))) {
      increment(txn, left);
      long first = cluster.locks(left).getFirst().getLockTtl();

      await()
          .atMost(LONG_TIMEOUT)
          .until(() -> cluster.locks(left).getFirst().getLockTtl() > first + 120);
      txn.commit();
    }
    assertThat(db.snapshot().get(left)).contains(ONE);
  }

  @Test
  void theLocksOfAClosedClientExpire() {
    try (Rutile other = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS)) {
      other.begin(PESSIMISTIC.withLockTtl(Duration.ofMillis(100))).getAll(List.of(left, right));
    }

    db.update(
        PESSIMISTIC_LONG_TTL, txn -> List.of(right, left).forEach(key -> increment(txn, key)));
    assertThat(db.snapshot().get(left)).contains(ONE);
  }

  @ParameterizedTest(name = "async {0}, secondary prewritten {1}, primary committed {2}")
  @CsvSource({
    "false, true, false, false",
    "false, true, true, true",
    "true, false, false, false",
    "true, true, false, true",
    "true, true, true, true"
  })
  void locksOfACrashedCommitAreResolvedAtomically(
      boolean async, boolean secondaryPrewritten, boolean primaryCommitted, boolean visible) {
    long startTs = db.timestamp();
    long minCommitTs = prewrite(left, startTs, async);
    minCommitTs = Math.max(minCommitTs, secondaryPrewritten ? prewrite(right, startTs, async) : 0);
    if (primaryCommitted) {
      CommitRequest.Builder commit =
          CommitRequest.newBuilder()
              .addKeys(toByteString(left))
              .setStartVersion(startTs)
              .setCommitVersion(async ? minCommitTs : db.timestamp());
      assertThat(cluster.send(left, Rpc.COMMIT, c -> commit.setContext(c).build()).hasError())
          .isFalse();
    }

    assertThat(db.snapshot().scan(Range.prefix(right)).reverse()).hasSize(visible ? 1 : 0);
    assertThat(db.snapshot().getAll(List.of(left, right))).hasSize(visible ? 2 : 0);
    db.update(txn -> List.of(left, right).forEach(key -> increment(txn, key)));
    assertThat(db.snapshot().get(right)).contains(visible ? TWO : ONE);
  }

  /** Leaves a lock with a short TTL whose primary is {@code left}. */
  private long prewrite(Bytes key, long startTs, boolean async) {
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .addMutations(
                Mutation.newBuilder()
                    .setOp(Op.Put)
                    .setKey(toByteString(key))
                    .setValue(toByteString(ONE)))
            .setPrimaryLock(toByteString(left))
            .addAllSecondaries(async && key.equals(left) ? List.of(toByteString(right)) : List.of())
            .setStartVersion(startTs)
            .setMinCommitTs(startTs + 1)
            .setLockTtl(1)
            .setUseAsyncCommit(async);
    PrewriteResponse response = cluster.send(key, Rpc.PREWRITE, c -> request.setContext(c).build());
    assertThat(response.getErrorsList()).isEmpty();
    return response.getMinCommitTs();
  }

  @Test
  void scansSeeOwnWritesAcrossRegionsAndPages() {
    SplittableRandom random = ScanChecks.random();
    Bytes prefix = Bytes.of("s/");
    NavigableMap<Bytes, Bytes> model = ScanChecks.entries(prefix, random, 300);
    db.update(txn -> model.forEach(txn::put));
    cluster.split("s/a", false);
    cluster.split("s/f", true); // Neither this split key nor the next is an encoded key.
    cluster.split("s/f\0", true); // No key lies between the two.

    ScanChecks.check(db.snapshot(), prefix, model, random);
    try (Transaction txn = db.begin()) {
      for (int i = 0; i < 400; i++) {
        Bytes key = ScanChecks.key(prefix, random);
        if (random.nextInt(3) == 0) {
          txn.put(key, ONE);
          model.put(key, ONE);
        } else {
          txn.delete(key);
          model.remove(key);
        }
      }
      cluster.split("s/z", false);
      ScanChecks.check(txn, prefix, model, random);
    }
  }

  @Test
  void aReverseScanStartsAtTheGreatestKey() {
    Bytes greatest = Bytes.fromHex("ff".repeat(100));
    db.update(txn -> txn.put(greatest, ONE));

    assertThat(db.snapshot().scan(Range.all()).reverse().limit(1))
        .containsExactly(new KeyValue(greatest, ONE));
  }

  @Test
  void scanDoesNotReturnKeysAddedDuringIteration() {
    db.update(
        txn -> IntStream.range(0, 100).forEach(i -> txn.put(left.concat(Bytes.ofLong(i)), ONE)));
    db.update(txn -> txn.scan(Range.prefix(left)).forEach(e -> txn.put(e.key().concat(ONE), ONE)));

    AtomicInteger count = new AtomicInteger();
    db.snapshot().scan(Range.prefix(left)).forEachAsync(_ -> count.incrementAndGet()).join();
    assertThat(count).hasValue(200);
  }

  @Test
  void aTransactionCanBeLargerThanARaftEntryButAValueCannot() {
    Bytes megabyte = Bytes.of(new byte[1 << 20]);
    db.update(txn ->
        IntStream.range(0, 10).forEach(i -> txn.put(left.concat(Bytes.ofLong(i)), megabyte)));
    assertThat(db.snapshot().scan(Range.prefix(left)).keysOnly()).hasSize(10);

    assertThatThrownBy(() -> db.update(txn -> txn.put(right, Bytes.of(new byte[9 << 20]))))
        .isInstanceOf(RejectedException.class)
        .hasMessageContaining("too large");
    assertThatThrownBy(() -> db.update(txn -> txn.put(right.concat(megabyte), ONE)))
        .isInstanceOf(RejectedException.class);
  }

  @Test
  void keySizeLimitMatchesTheErrorMessage() {
    Bytes longest = right.concat(Bytes.of(new byte[7279 - right.size()]));
    db.update(txn -> txn.put(longest, ONE));

    assertThatThrownBy(() -> db.update(txn -> txn.put(longest.concat(Bytes.of("x")), ONE)))
        .isInstanceOf(RejectedException.class)
        .hasMessageContainingAll("storage.max-key-size", "7279 bytes");
  }

  @Test
  void wallClockTimesAndZeroAreRejectedAsTimestamps() {
    long millis = db.timestamp() >> 18;
    for (long time : List.of(millis / 1000, millis, millis * 1000, millis * 1_000_000)) {
      assertThatIllegalArgumentException().isThrownBy(() -> db.snapshot(time));
      assertThatIllegalArgumentException().isThrownBy(() -> db.watch(left, time));
    }
    long readOnly = db.begin().commit();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> db.snapshot(readOnly))
        .withMessageContaining("startTimestamp()");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void manyCallersQueueOnOneKey(boolean useAdd) throws IOException {
    Recorder recorder = new Recorder();
    try (Rutile client = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS.withListener(recorder));
        ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      Runnable call =
          useAdd
              ? () -> client.update(OPTIMISTIC.withLockTtl(LONG_TIMEOUT), txn -> txn.add(left, 1))
              : () -> client.update(PESSIMISTIC_LONG_TTL, txn -> increment(txn, left));
      long before = lockRequests();
      IntStream.range(0, 256)
          .mapToObj(_ -> CompletableFuture.runAsync(call, callers))
          .toList()
          .forEach(CompletableFuture::join);

      assertThat(lockRequests() - before).isBetween(256L, 3L * 256);
    }

    assertThat(db.snapshot().get(left)).contains(Bytes.ofLong(256));
    assertThat(recorder.events.stream().distinct())
        .containsExactlyInAnyOrder("waited for " + left, "succeeded after 1");
  }

  private static long lockRequests() throws IOException {
    URI metrics = URI.create("http://" + cluster.store.statusAddress() + "/metrics");
    try (InputStream in = metrics.toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .filter(
              line -> line.matches("tikv_grpc_msg_duration_seconds_count.*kv_pessimistic_lock.*"))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  @Test
  void aWaiterForSeveralKeysQueuesForTheContendedOne() {
    Bytes middle = left.concat(ONE);
    List<Bytes> keys = List.of(left, middle, left.concat(TWO));
    try (ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, 48)
          .mapToObj(i -> i % 2 == 0 ? keys : List.of(middle))
          .map(txnKeys ->
              CompletableFuture.runAsync(
                  () ->
                      db.update(
                          PESSIMISTIC_LONG_TTL, txn -> txnKeys.forEach(key -> txn.add(key, 1))),
                  callers))
          .toList()
          .forEach(CompletableFuture::join);
    }

    assertThat(db.snapshot().getAll(keys).values())
        .map(Bytes::toLong)
        .containsExactly(24L, 48L, 24L);
  }

  @Test
  void waitersThatTimeOutNameTheKeyAndLeaveTheQueue() {
    try (Transaction holder = db.begin(PESSIMISTIC_LONG_TTL)) {
      holder.get(left);
      List<Transaction> waiters =
          Stream.generate(() -> db.begin(PESSIMISTIC_LONG_TTL)).limit(4).toList();
      List<CompletableFuture<?>> granted = new ArrayList<>();
      waiters.forEach(txn -> granted.add(txn.getAsync(left).whenComplete((_, _) -> txn.close())));
      Transaction shortTimeout = db.begin(PESSIMISTIC_LONG_TTL.withTimeout(Duration.ofSeconds(1)));

      assertThatThrownBy(() -> shortTimeout.get(left))
          .isInstanceOfSatisfying(
              UnavailableException.class, e -> assertThat(e.key()).contains(left));
      holder.rollback();
      granted.forEach(CompletableFuture::join);
    }
    db.update(txn -> txn.add(left, 1));
  }

  /** The lock is lost, another transaction commits, and a late request takes the lock again. */
  @Test
  void lockReacquiredByALateRequestDoesNotHideAConflict() {
    try (Transaction txn = db.begin(PESSIMISTIC_LONG_TTL)) {
      increment(txn, left);
      long forUpdateTs = cluster.locks(left).getFirst().getLockForUpdateTs();
      PessimisticRollbackRequest.Builder rollback =
          PessimisticRollbackRequest.newBuilder()
              .addKeys(toByteString(left))
              .setStartVersion(txn.startTimestamp())
              .setForUpdateTs(forUpdateTs);
      cluster.send(left, Rpc.PESSIMISTIC_ROLLBACK, c -> rollback.setContext(c).build());
      db.update(other -> other.put(left, TWO));
      PessimisticLockRequest.Builder lateLock =
          PessimisticLockRequest.newBuilder()
              .addMutations(
                  Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(toByteString(left)))
              .setPrimaryLock(toByteString(left))
              .setStartVersion(txn.startTimestamp())
              .setForUpdateTs(forUpdateTs)
              .setLockTtl(LONG_TIMEOUT.toMillis())
              .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock);
      cluster.send(left, Rpc.PESSIMISTIC_LOCK, c -> lateLock.setContext(c).build());
      assertThat(cluster.locks(left)).hasSize(1);

      assertThatThrownBy(txn::commit)
          .isInstanceOfSatisfying(ConflictException.class, e -> assertThat(e.key()).contains(left));
    }
    assertThat(db.snapshot().get(left)).contains(TWO);
  }

  /**
   * Runs steps on a counter that starts at 10. At step x, another transaction adds 100. A result of
   * 0 means a conflict.
   */
  @ParameterizedTest(name = "pessimistic {0}: {1}")
  @CsvSource({
    "false, add x add, 112",
    "true, add x add, 112",
    "false, x add lock=111, 111",
    "true, add x get=111 all=111, 111",
    "false, add get=11 all=11 scan=11 add scan=12, 12",
    "false, add get=11 x, 0",
    "false, all=10 add x, 0",
    "true, add scan=11 x, 0",
    "false, add put add get=3, 3",
    "false, add delete add scan=1, 1",
    "false, add put, 2"
  })
  void anIncrementConflictsOnlyAfterASnapshotRead(boolean pessimistic, String steps, long result) {
    db.update(txn -> txn.add(left, 10));
    try (Transaction txn =
        db.begin(pessimistic ? PESSIMISTIC_LONG_TTL : OPTIMISTIC.withLockTtl(LONG_TIMEOUT))) {
      for (String step : steps.split(" ", -1)) {
        String[] parts = step.split("=", -1);
        Bytes expected = parts.length == 1 ? null : Bytes.ofLong(Long.parseLong(parts[1]));
        switch (parts[0]) {
          case "add" -> txn.add(left, 1);
          case "put" -> txn.put(left, TWO);
          case "delete" -> txn.delete(left);
          case "get" -> assertThat(txn.get(left)).contains(expected);
          case "lock" -> assertThat(txn.getForUpdate(left)).contains(expected);
          case "all" ->
              assertThat(txn.getAll(List.of(left, right))).isEqualTo(Map.of(left, expected));
          case "scan" ->
              assertThat(txn.scan(Range.prefix(left)))
                  .containsExactly(new KeyValue(left, expected));
          case "x" -> db.update(other -> other.add(left, 100));
          default -> throw new IllegalArgumentException(step);
        }
      }
      if (result == 0) {
        assertThatThrownBy(txn::commit).isInstanceOf(ConflictException.class);
      } else {
        txn.commit();
      }
    }

    assertThat(db.snapshot().get(left)).contains(Bytes.ofLong(result == 0 ? 110 : result));
    awaitNoLocks();
  }

  @Test
  void newCounterIsVisibleInItsOwnTransaction() {
    try (Transaction txn = db.begin()) {
      txn.add(left, 2);
      assertThat(txn.getAll(List.of(left))).isEqualTo(Map.of(left, TWO));
      assertThat(txn.scan(Range.prefix(left)).reverse()).containsExactly(new KeyValue(left, TWO));
      txn.insert(left, ONE);

      assertThatThrownBy(txn::commit).isInstanceOf(KeyExistsException.class);
    }
  }

  @Test
  void anIncrementThatCannotBeAppliedWritesNothing() {
    for (Bytes stored : List.of(Bytes.of("7"), Bytes.ofLong(Long.MAX_VALUE))) {
      db.update(txn -> txn.put(left, stored));
      Consumer<Transaction> body = txn -> List.of(left, right).forEach(key -> txn.add(key, 1));

      assertThatThrownBy(() -> db.update(PESSIMISTIC_LONG_TTL, body))
          .isInstanceOfSatisfying(RejectedException.class, e -> assertThat(e.key()).contains(left));
      assertThatThrownBy(db.sequence(left, 1)::next).isInstanceOf(RejectedException.class);
      assertThat(db.snapshot().getAll(List.of(left, right))).isEqualTo(Map.of(left, stored));
      awaitNoLocks();
    }
  }

  @Test
  void sequencesHandOutEachIdOnceAndInBlocks() {
    List<Sequence> sequences = List.of(db.sequence(left, 10), db.sequence(left, 25));
    List<List<CompletableFuture<Long>>> claimed =
        sequences.stream().map(ids -> Stream.generate(ids::nextAsync).limit(50).toList()).toList();

    assertThat(claimed)
        .allSatisfy(ids -> assertThat(ids.stream().map(CompletableFuture::join)).isSorted());
    assertThat(claimed.stream().flatMap(List::stream).map(CompletableFuture::join))
        .containsExactlyInAnyOrderElementsOf(LongStream.rangeClosed(1, 100).boxed().toList());
    assertThat(sequences.getFirst().next()).isEqualTo(101);
    assertThat(db.snapshot().get(left)).contains(Bytes.ofLong(110));
    assertThatIllegalArgumentException().isThrownBy(() -> db.sequence(left, 0));
  }

  @Test
  void theListenerSeesRetriesAndCannotFailATransaction() {
    Recorder recorder = new Recorder();
    AtomicInteger attempts = new AtomicInteger();
    try (Rutile client = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS.withListener(recorder))) {
      client.update(txn -> {
        txn.put(left, ONE);
        if (attempts.incrementAndGet() == 1) {
          db.update(other -> other.put(left, TWO));
        }
      });
      assertThat(client.runAsync(_ -> CompletableFuture.failedFuture(new ArithmeticException())))
          .failsWithin(LONG_TIMEOUT);
    }

    assertThat(recorder.events)
        .containsExactly("retry for " + left, "succeeded after 2", "failed after 1");
  }

  private static final class Recorder implements TransactionListener {
    final Queue<String> events = new ConcurrentLinkedQueue<>();

    @Override
    public void onRetry(RutileClientException cause) {
      events.add("retry for " + cause.key().orElse(null));
      throw new IllegalStateException("a bug in the listener");
    }

    @Override
    public void onLockWait(Bytes key, Duration wait) {
      events.add("waited for " + key);
    }

    @Override
    public void onFinish(Duration latency, int attempts, boolean succeeded) {
      events.add(
          latency.isPositive()
              ? (succeeded ? "succeeded" : "failed") + " after " + attempts
              : "no latency");
    }
  }

  @Test
  void emptyKeyIsSupported() {
    db.update(
        PESSIMISTIC_LONG_TTL,
        txn -> List.of(Bytes.EMPTY, right).forEach(key -> increment(txn, key)));

    assertThat(db.snapshot().scan(Range.all()).limit(1))
        .containsExactly(new KeyValue(Bytes.EMPTY, ONE));
  }

  @Test
  void snapshotsReadThePastBetweenTheSafePointAndNow() {
    long belowSafePoint = db.timestamp();
    Transaction first = db.begin();
    first.put(left, ONE);
    long commitTs = first.commit();
    db.update(txn -> txn.put(left, TWO));
    cluster.pdClient().updateGcSafePoint(belowSafePoint + 1).join();

    assertThat(db.snapshot(commitTs).get(left)).contains(ONE);
    assertThat(db.snapshot(commitTs - 1).get(left)).isEmpty();
    assertThatIllegalArgumentException().isThrownBy(() -> db.snapshot(Long.MAX_VALUE));
    assertThatThrownBy(() -> db.snapshot(belowSafePoint).get(left))
        .isInstanceOf(SnapshotTooOldException.class);
  }

  @Test
  void rawKeysAreScannedAndDeletedAcrossRegions() {
    SplittableRandom random = ScanChecks.random();
    Bytes prefix = Bytes.of("r/");
    NavigableMap<Bytes, Bytes> model = ScanChecks.entries(prefix, random, 200);
    db.raw().get(prefix); // Caches the region before the splits.
    cluster.split("r/a", true);
    cluster.split("r/m", true);
    db.raw().putAll(model);
    db.raw().deleteRange(Range.of(Bytes.of("r/\1z"), Bytes.of("r/af")));
    model.subMap(Bytes.of("r/\1z"), Bytes.of("r/af")).clear();

    ScanChecks.check(db.raw(), prefix, model, random);
    assertThat(db.raw().getAll(model.keySet())).isEqualTo(model);
    db.raw().deleteAll(model.keySet());
    assertThat(db.raw().scan(Range.prefix(prefix))).isEmpty();
    assertThatThrownBy(() -> db.raw().put(prefix, ONE, LONG_TIMEOUT))
        .isInstanceOf(RejectedException.class);
  }

  @Test
  void aClosedClientRejectsRequests() {
    Rutile closed = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS);
    closed.raw().get(left);
    closed.close();
    closed.close();

    assertThatIllegalStateException().isThrownBy(closed::begin).withMessageContaining("closed");
    assertThatIllegalStateException().isThrownBy(() -> closed.raw().put(left, ONE));
  }

  private void awaitNoLocks() {
    await()
        .atMost(LONG_TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> cluster.locks(left).isEmpty() && cluster.locks(right).isEmpty());
  }

  private static ByteString toByteString(Bytes bytes) {
    return ByteString.copyFrom(bytes.toByteArray());
  }
}
