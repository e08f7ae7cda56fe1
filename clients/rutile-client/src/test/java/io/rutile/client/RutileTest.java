package io.rutile.client;

import static io.rutile.client.ScriptedCluster.FIRST;
import static io.rutile.client.ScriptedCluster.SECOND;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.rutile.proto.errorpb.DataIsNotReady;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.StaleCommand;
import io.rutile.proto.kvrpcpb.Action;
import io.rutile.proto.kvrpcpb.BatchGetResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the requests that the client sends, and the errors it reports, under scripted store
 * failures.
 */
@Timeout(120)
class RutileTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Bytes KEY = Bytes.of("k");
  private static final String DENIED = "PERMISSION_DENIED: alice may not write k";

  private ScriptedCluster cluster;
  private Rutile db;

  @BeforeEach
  void connect() throws IOException {
    cluster = new ScriptedCluster();
    cluster.script = RutileTest::succeed;
    db =
        Rutile.connect(
            cluster.address(),
            ClientOptions.DEFAULT.withConnectTimeout(TIMEOUT).withTimeout(TIMEOUT));
  }

  @AfterEach
  void close() {
    db.close();
    cluster.close();
  }

  private static CompletableFuture<Response.Builder> succeed(Request request) {
    Response.Builder response = Response.newBuilder();
    return completedFuture(
        switch (request.getCmdCase()) {
          case RAWGET ->
              response.setRawGet(
                  RawGetResponse.newBuilder().setValue(request.getRawGet().getKey()));
          case RAWPUT -> response.setRawPut(RawPutResponse.getDefaultInstance());
          case GET -> response.setGet(GetResponse.newBuilder().setValue(request.getGet().getKey()));
          case BATCHGET -> response.setBatchGet(BatchGetResponse.getDefaultInstance());
          case SCAN -> response.setScan(ScanResponse.getDefaultInstance());
          case PREWRITE -> response.setPrewrite(PrewriteResponse.newBuilder().setOnePcCommitTs(42));
          default -> response;
        });
  }

  /** Responds to the next command with {@code first}. Later commands succeed. */
  private void respondOnceWith(CompletableFuture<Response.Builder> first) {
    AtomicBoolean used = new AtomicBoolean();
    cluster.script = request -> used.getAndSet(true) ? succeed(request) : first;
  }

  private static CompletableFuture<Response.Builder> breakStream(Status status) {
    return failedFuture(status.asRuntimeException());
  }

  private void awaitReceived(int commands) {
    await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> cluster.received.size() == commands);
  }

  @Test
  void concurrentRequestsShareMessagesAndGetTheirOwnResponses() {
    List<Bytes> keys = IntStream.range(0, 1_000).mapToObj(Bytes::ofLong).toList();
    db.raw().get(KEY);
    List<CompletableFuture<Optional<Bytes>>> gets = keys.stream().map(db.raw()::getAsync).toList();

    assertThat(gets).map(get -> get.join().orElseThrow()).isEqualTo(keys);
    assertThat(cluster.messages).hasValueLessThan(keys.size());
  }

  @Test
  void aPutIsResentOnANewStreamUnlessItIsAtomic() {
    respondOnceWith(breakStream(Status.INTERNAL));
    db.raw().put(KEY, KEY);
    assertThat(cluster.received).hasSize(2);

    respondOnceWith(breakStream(Status.UNAVAILABLE));
    assertThatThrownBy(() -> db.raw().atomic().put(KEY, KEY))
        .isInstanceOf(UndeterminedException.class);
    assertThat(cluster.received).hasSize(3);
  }

  @Test
  void anAtomicPutThatReachesTheWrongStoreIsRetried() {
    cluster.storeId = ScriptedCluster.SECOND.getStoreId();
    db.raw().atomic().put(KEY, KEY);
    assertThat(cluster.received)
        .map(request -> request.getRawPut().getContext().getPeer())
        .containsExactly(ScriptedCluster.SECOND);
  }

  @Test
  void anAtomicPutThatAStartingStoreRefusesIsRetried() {
    respondOnceWith(breakStream(Status.UNAVAILABLE.withDescription("the server is not ready yet")));
    db.raw().atomic().put(KEY, KEY);
    assertThat(cluster.received).hasSize(2);
  }

  @Test
  void storeNotMatchOpensNewConnections() {
    Response.Builder storeNotMatch = Response.newBuilder();
    storeNotMatch.getRawPutBuilder().getRegionErrorBuilder().getStoreNotMatchBuilder();
    // PD and the two stores account for three connections.
    cluster.script =
        request ->
            cluster.connections.get() > 3 ? succeed(request) : completedFuture(storeNotMatch);
    db.raw().atomic().put(KEY, KEY);
    assertThat(cluster.connections).hasValueGreaterThan(3);
  }

  @Test
  void staleCommandMakesAtomicWriteUndeterminedButRetriesRead() {
    Error.Builder stale = Error.newBuilder().setStaleCommand(StaleCommand.getDefaultInstance());
    respondOnceWith(
        completedFuture(
            Response.newBuilder().setRawPut(RawPutResponse.newBuilder().setRegionError(stale))));
    assertThatThrownBy(() -> db.raw().atomic().put(KEY, KEY))
        .isInstanceOf(UndeterminedException.class);
    assertThat(cluster.received).hasSize(1);

    respondOnceWith(
        completedFuture(
            Response.newBuilder().setRawGet(RawGetResponse.newBuilder().setRegionError(stale))));
    assertThat(db.raw().get(KEY)).contains(KEY);
  }

  @Test
  void readFailsIfSafePointPassesItWhileInFlight() {
    Snapshot snapshot = db.snapshot(db.timestamp());
    List<Runnable> reads =
        List.of(
            () -> snapshot.get(KEY),
            () -> snapshot.getAll(List.of(KEY)),
            () -> snapshot.scan(Range.all()).toList());
    for (Runnable read : reads) {
      cluster.safePoint = snapshot.timestamp();
      cluster.script = RutileTest::succeed;
      read.run();
      cluster.script =
          request -> {
            cluster.safePoint = snapshot.timestamp() + 1;
            return succeed(request);
          };

      assertThatThrownBy(read::run).isInstanceOf(SnapshotTooOldException.class);
    }
  }

  @Test
  void transactionBelowSafePointCannotCommit() {
    Transaction txn = db.begin();
    txn.put(KEY, KEY);
    cluster.safePoint = txn.startTimestamp() + 1;
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThatThrownBy(() -> txn.get(Bytes.EMPTY))
                .isInstanceOf(SnapshotTooOldException.class));

    assertThatThrownBy(txn::commit).isInstanceOf(SnapshotTooOldException.class);
    assertThat(cluster.received).noneMatch(Request::hasPrewrite);
  }

  @Test
  void commitCompletesEvenIfExecutorRejectsTasks() {
    ExecutorService stopped = Executors.newSingleThreadExecutor();
    stopped.shutdown();
    ClientOptions options = ClientOptions.DEFAULT.withConnectTimeout(TIMEOUT).withTimeout(TIMEOUT);
    try (Rutile client = Rutile.connect(cluster.address(), options.withExecutor(stopped))) {
      Transaction txn = client.begin();
      txn.put(KEY, KEY);

      assertThat(txn.commitAsync().join()).isEqualTo(42);
    }
  }

  @Test
  void emptyBatchResponseCountsAsLost() {
    respondOnceWith(completedFuture(Response.newBuilder()));
    db.raw().put(KEY, KEY);
    assertThat(cluster.received).hasSize(2);

    respondOnceWith(completedFuture(Response.newBuilder()));
    assertThatThrownBy(() -> db.raw().atomic().put(KEY, KEY))
        .isInstanceOf(UndeterminedException.class);
    assertThat(cluster.received).hasSize(3);
  }

  @Test
  void aSmallTransactionIsOneRequestAndSurvivesALostResponse() {
    respondOnceWith(breakStream(Status.UNAVAILABLE));
    Transaction txn = db.begin();
    txn.put(KEY, KEY);

    assertThat(txn.commit()).isEqualTo(42);
    assertThat(cluster.received)
        .filteredOn(request -> !request.hasTxnHeartBeat())
        .hasSize(2)
        .allMatch(request -> request.getPrewrite().getTryOnePc());
  }

  @Test
  void undeterminedCommitIsNeitherRetriedNorRolledBack() {
    cluster.script =
        request -> {
          cluster.script = next -> breakStream(Status.PERMISSION_DENIED);
          return breakStream(Status.UNAVAILABLE);
        };
    AtomicInteger runs = new AtomicInteger();

    assertThatThrownBy(() -> db.update(txn -> txn.put(KEY, Bytes.ofLong(runs.incrementAndGet()))))
        .isInstanceOf(UndeterminedException.class);
    assertThat(runs).hasValue(1);
    assertThat(cluster.received).noneMatch(Request::hasBatchRollback);
  }

  @Test
  void lockNotFoundAfterLostPrewriteResponseIsUndetermined() {
    KeyError lockNotFound =
        KeyError.newBuilder()
            .setAbort("PessimisticLockNotFound { reason: LockTsMismatch }")
            .build();
    Response.Builder errorResponse =
        Response.newBuilder().setPrewrite(PrewriteResponse.newBuilder().addErrors(lockNotFound));
    cluster.script =
        request -> {
          cluster.script = next -> completedFuture(errorResponse);
          return breakStream(Status.UNAVAILABLE);
        };
    Transaction txn = db.begin();
    txn.put(KEY, KEY);

    assertThatThrownBy(txn::commit).isInstanceOf(UndeterminedException.class);
    assertThat(cluster.received).noneMatch(Request::hasBatchRollback);
  }

  @Test
  void aTimeoutIsUndeterminedOnlyForAWriteThatWasSent() {
    db.raw().get(KEY);
    cluster.script = request -> new CompletableFuture<>();
    RawKv shortTimeout = db.raw().withTimeout(Duration.ofMillis(50));

    assertThatThrownBy(() -> shortTimeout.get(KEY))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("timed out after 50 ms");
    CompletableFuture<Void> put = db.raw().putAsync(KEY, KEY);
    await().atMost(TIMEOUT).until(() -> cluster.received.stream().anyMatch(Request::hasRawPut));
    db.close();
    assertThatThrownBy(put::join).cause().isInstanceOf(UndeterminedException.class);
  }

  @Test
  void followsALeaderTransferToAnUnusedStoreWithoutPd() {
    db.raw().get(KEY);
    await().atMost(TIMEOUT).until(() -> cluster.storeLookups.contains(SECOND.getStoreId()));
    cluster.failsLookups = true;
    Response.Builder notLeader = Response.newBuilder();
    notLeader.getRawGetBuilder().getRegionErrorBuilder().getNotLeaderBuilder().setLeader(SECOND);
    cluster.script =
        request ->
            request.getRawGet().getContext().getPeer().equals(FIRST)
                ? completedFuture(notLeader)
                : succeed(request);

    // This request gives up before the fallback address is due, which must not cost the route.
    CompletableFuture<?> impatient = db.raw().withTimeout(Duration.ofMillis(100)).getAsync(KEY);
    await().atMost(TIMEOUT).until(impatient::isDone);

    assertThat(db.raw().get(KEY)).contains(KEY);
  }

  @Test
  void waitsForUnresponsiveLeaderUntilPdReportsANewOne() {
    respondOnceWith(new CompletableFuture<>());
    CompletableFuture<Void> put = db.raw().putAsync(KEY, KEY);
    await().atMost(TIMEOUT).until(() -> cluster.regionLookups.get() > 2);
    awaitReceived(1);
    cluster.leader = SECOND;
    put.join();

    assertThat(cluster.received)
        .map(r -> r.getRawPut().getContext().getPeer())
        .containsExactly(FIRST, SECOND);
  }

  @Test
  void heartbeatsDoNotPileUpAtASlowStore() {
    cluster.script = request -> new CompletableFuture<>();
    Transaction txn = db.begin(TransactionOptions.OPTIMISTIC.withLockTtl(Duration.ofMillis(30)));
    txn.put(KEY, KEY);
    CompletableFuture<Long> commit = txn.commitAsync();
    await()
        .atMost(TIMEOUT)
        .until(() -> cluster.received.stream().anyMatch(Request::hasTxnHeartBeat));
    // This takes about half a second.
    await().atMost(TIMEOUT).until(() -> cluster.regionLookups.get() > 2);

    assertThat(cluster.received).filteredOn(Request::hasTxnHeartBeat).hasSize(1);
    assertThat(commit).isNotDone();
  }

  @Test
  void permissionDeniedIsNotRetried() {
    respondOnceWith(breakStream(Status.PERMISSION_DENIED));
    assertThatThrownBy(() -> db.raw().get(KEY)).isInstanceOf(PermissionDeniedException.class);

    PrewriteResponse.Builder errorResponse =
        PrewriteResponse.newBuilder().addErrors(KeyError.newBuilder().setAbort(DENIED));
    respondOnceWith(completedFuture(Response.newBuilder().setPrewrite(errorResponse)));
    assertThatThrownBy(() -> db.update(txn -> txn.put(KEY, KEY)))
        .isInstanceOf(PermissionDeniedException.class)
        .hasMessage(DENIED);

    RawScanResponse.Builder scan =
        RawScanResponse.newBuilder().setRegionError(Error.newBuilder().setMessage(DENIED));
    respondOnceWith(completedFuture(Response.newBuilder().setRawScan(scan)));
    assertThatThrownBy(db.raw().scan(Range.all())::toList)
        .isInstanceOf(PermissionDeniedException.class);
    assertThat(cluster.received).filteredOn(request -> !request.hasTxnHeartBeat()).hasSize(3);
  }

  @Test
  void streamLevelDenialLeavesInFlightWritesUndetermined() {
    cluster.script = request -> breakStream(Status.PERMISSION_DENIED);

    assertThatThrownBy(() -> db.raw().put(KEY, KEY))
        .isInstanceOfSatisfying(UndeterminedException.class, e -> assertThat(e.token()).isEmpty())
        .hasMessageNotContaining("token()")
        .hasMessageContaining("PERMISSION_DENIED");
    assertThatThrownBy(() -> db.update(txn -> txn.put(KEY, KEY)))
        .isInstanceOfSatisfying(UndeterminedException.class, e -> assertThat(e.token()).isPresent())
        .hasMessageEndingWith("token() to Rutile.outcome");
    assertThatThrownBy(() -> db.update(txn -> txn.getForUpdate(KEY)))
        .isInstanceOf(PermissionDeniedException.class);
  }

  private String undeterminedCommitToken() {
    cluster.script = request -> breakStream(Status.PERMISSION_DENIED);
    return catchThrowableOfType(
            UndeterminedException.class, () -> db.update(txn -> txn.put(KEY, KEY)))
        .token()
        .orElseThrow();
  }

  @Test
  void outcomeLookupTimeoutIsUndetermined() {
    String token = undeterminedCommitToken();
    cluster.script = request -> new CompletableFuture<>();
    ClientOptions shortTimeout =
        ClientOptions.DEFAULT.withConnectTimeout(TIMEOUT).withTimeout(Duration.ofMillis(50));

    try (Rutile other = Rutile.connect(cluster.address(), shortTimeout)) {
      assertThatThrownBy(() -> other.outcome(token))
          .isInstanceOfSatisfying(
              UndeterminedException.class, e -> assertThat(e.token()).contains(token));
    }
  }

  @Test
  void aReadResolvesSharedLocksBehindWhichTikvHidesAStatus() {
    LockInfo secondary = lock(10, "k", "primary");
    LockInfo shared = lock(20, "primary", "other");
    Set<Long> resolved = ConcurrentHashMap.newKeySet();
    cluster.script =
        request -> {
          Response.Builder response = Response.newBuilder();
          if (request.hasResolveLock()) {
            resolved.add(request.getResolveLock().getStartVersion());
            response.getResolveLockBuilder();
          } else if (request.hasGet() && !resolved.contains(10L)) {
            response.getGetBuilder().getErrorBuilder().setLocked(secondary);
          } else if (request.getCheckTxnStatus().getLockTs() == 10 && !resolved.contains(20L)) {
            KeyError.Builder error = response.getCheckTxnStatusBuilder().getErrorBuilder();
            error.getPrimaryMismatchBuilder().getLockInfoBuilder().addSharedLockInfos(shared);
          } else if (request.hasCheckTxnStatus()) {
            long startTs = request.getCheckTxnStatus().getLockTs();
            response.getCheckTxnStatusBuilder().setCommitVersion(startTs + 1);
          } else {
            return succeed(request);
          }
          return completedFuture(response);
        };

    assertThat(db.snapshot().get(KEY)).contains(KEY);
    assertThat(cluster.received)
        .filteredOn(Request::hasResolveLock)
        .map(request -> request.getResolveLock().getCommitVersion())
        .containsExactly(21L, 11L);
  }

  private static LockInfo lock(long startTs, String key, String primary) {
    return LockInfo.newBuilder()
        .setLockVersion(startTs)
        .setKey(ByteString.copyFromUtf8(key))
        .setPrimaryLock(ByteString.copyFromUtf8(primary))
        .build();
  }

  @Test
  void outcomeLookupFailsIfSafePointPassesTheTransaction() {
    String token = undeterminedCommitToken();
    Response.Builder rolledBack = Response.newBuilder();
    rolledBack.getCheckTxnStatusBuilder().setAction(Action.LockNotExistRollback);
    cluster.script = request -> completedFuture(rolledBack);
    assertThat(db.outcome(token)).isEmpty();

    cluster.script =
        request -> {
          cluster.safePoint = request.getCheckTxnStatus().getLockTs() + 1;
          return completedFuture(rolledBack);
        };
    assertThatThrownBy(() -> db.outcome(token)).isInstanceOf(SnapshotTooOldException.class);
  }

  @Test
  void conflictOnRetryIsUndeterminedIfGcMayHaveRemovedCommitRecord() {
    CompletableFuture<Response.Builder> retry = new CompletableFuture<>();
    cluster.script =
        request -> {
          cluster.script = next -> next.hasPrewrite() ? retry : succeed(next);
          return breakStream(Status.UNAVAILABLE);
        };
    Transaction txn = db.begin(TransactionOptions.OPTIMISTIC.withLockTtl(TIMEOUT));
    txn.put(KEY, KEY);
    CompletableFuture<Long> commit = txn.commitAsync();
    awaitReceived(2);
    cluster.safePoint = txn.startTimestamp() + 1;
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThatThrownBy(() -> txn.get(Bytes.EMPTY))
                .isInstanceOf(SnapshotTooOldException.class));
    Response.Builder conflict = Response.newBuilder();
    conflict.getPrewriteBuilder().addErrorsBuilder().getConflictBuilder().setConflictTs(1);
    retry.complete(conflict);

    assertThatThrownBy(commit::join).cause().isInstanceOf(UndeterminedException.class);
  }

  @Test
  void outcomeTokenFormatIsStableAndBoundToCluster() {
    cluster.script =
        request -> {
          Response.Builder committed = Response.newBuilder();
          committed.getCheckTxnStatusBuilder().setCommitVersion(42);
          return completedFuture(committed);
        };

    assertThat(db.outcome("AQAAAAAAAAAH_____wAAAAAAAAApa41Lnj0")).hasValue(42);
    assertThat(cluster.received)
        .map(Request::getCheckTxnStatus)
        .map(check -> check.getPrimaryKey().toStringUtf8() + "@" + check.getLockTs())
        .containsExactly("k@41");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> db.outcome("AQAAAAAAAAAI_____wAAAAAAAAApa49RBcw"))
        .withMessageContainingAll("from cluster 8", "uses cluster 7");
  }

  @Test
  void transactionErrorOnTtlStoreMentionsEnableTtl() {
    Response.Builder errorResponse = Response.newBuilder();
    errorResponse
        .getGetBuilder()
        .getErrorBuilder()
        .setAbort(
            "ApiVersionNotMatched { cmd: get, storage_api_version: V1TTL, req_api_version: V1 }");
    respondOnceWith(completedFuture(errorResponse));

    assertThatThrownBy(() -> db.snapshot().get(KEY))
        .isInstanceOf(RejectedException.class)
        .hasMessageContaining("storage.enable-ttl");
  }

  @Test
  void errorAlsoPrintsKeyAsTupleIfFirstElementIsAString() {
    assertThatThrownBy(() -> overflowCounter(Subspace.of("tix").key(7)))
        .hasMessageContaining("key \"\\x02tix\\x00\\x15\\x07\" = (\"tix\", 7): ");
    for (Bytes key : List.of(KEY, Tuple.of(7).pack(), Bytes.fromHex("0274"))) {
      assertThatThrownBy(() -> overflowCounter(key)).hasMessageContaining("key \"" + key + "\": ");
    }
  }

  private void overflowCounter(Bytes key) {
    db.update(txn -> {
      txn.add(key, Long.MAX_VALUE);
      txn.add(key, 1);
    });
  }

  @Test
  void aScanThatCannotApplyAnIncrementFailsAgainInsteadOfSkippingThePage() {
    ByteString key = ByteString.copyFrom(KEY.toByteArray());
    ScanResponse.Builder page =
        ScanResponse.newBuilder().addPairs(KvPair.newBuilder().setKey(key).setValue(key));
    try (Transaction txn = db.begin()) {
      txn.add(KEY, 1);
      respondOnceWith(completedFuture(Response.newBuilder().setScan(page)));
      Iterator<KeyValue> entries = txn.scan(Range.prefix(KEY)).iterator();

      assertThatThrownBy(entries::hasNext).hasMessageContaining("a counter has 8 bytes");
      assertThatThrownBy(entries::hasNext).hasMessageContaining("a counter has 8 bytes");
    }
  }

  @ParameterizedTest
  @CsvSource({"true, check that it is running", "false, connect through `rutile gateway`"})
  void aGatewayIsRecommendedOnlyUntilAStoreHasAnswered(boolean answered, String advice) {
    String notAdvertised = cluster.address().replace("127.0.0.1", "localhost");
    try (Rutile client =
        Rutile.connect(notAdvertised, ClientOptions.DEFAULT.withConnectTimeout(TIMEOUT))) {
      if (answered) {
        client.raw().get(KEY);
      }
      cluster.close();
      RawKv raw = client.raw().withTimeout(Duration.ofMillis(200));

      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThatThrownBy(() -> raw.get(KEY)).hasMessageContaining(advice));
    }
  }

  /** The scripted cluster looks like a gateway, because PD and the stores share one address. */
  @Test
  void errorDoesNotSuggestUsingAGatewayWhenGatewayIsDown() {
    db.raw().get(KEY);
    cluster.close();
    Duration shortTimeout = Duration.ofMillis(200);
    List<ThrowingCallable> requests =
        List.of(
            () -> db.raw().withTimeout(shortTimeout).get(KEY),
            () -> db.begin(TransactionOptions.OPTIMISTIC.withTimeout(shortTimeout)));

    for (ThrowingCallable request : requests) {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThatThrownBy(request)
                  .hasMessageContaining("check that the gateway")
                  .hasMessageNotContaining("connect through"));
    }
  }

  @Test
  void aRawWriteThatTikvHasLostTrackOfIsUndetermined() {
    String error = "undetermined write result \"async write on_applied callback is dropped\"";
    RawPutResponse.Builder errorResponse = RawPutResponse.newBuilder().setError(error);
    respondOnceWith(completedFuture(Response.newBuilder().setRawPut(errorResponse)));
    assertThatThrownBy(() -> db.raw().put(KEY, KEY)).isInstanceOf(UndeterminedException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "no leader among PD members [http://pd:2379]: [http://pd:2379: UNAVAILABLE]",
        "\"[src/storage/mod.rs:3472]: Fail to get ts: TSO batch(0) used up\""
      })
  void storeCutOffFromPdIsReportedAsUnavailable(String error) {
    RawPutResponse.Builder errorResponse = RawPutResponse.newBuilder().setError(error);
    respondOnceWith(completedFuture(Response.newBuilder().setRawPut(errorResponse)));
    assertThatThrownBy(() -> db.raw().put(KEY, KEY))
        .isInstanceOf(UnavailableException.class)
        .hasMessageEndingWith(error);
  }

  @Test
  void replicaReadsFallBackToTheLeader() {
    db.raw().get(KEY); // Open the stream first, because a replica read does not wait for it.
    cluster.received.clear();
    respondOnceWith(new CompletableFuture<>());
    assertThat(db.snapshot().withFollowerReads().get(KEY)).contains(KEY);
    Error.Builder dataNotReady =
        Error.newBuilder().setDataIsNotReady(DataIsNotReady.getDefaultInstance());
    respondOnceWith(
        completedFuture(
            Response.newBuilder().setGet(GetResponse.newBuilder().setRegionError(dataNotReady))));
    assertThat(db.staleSnapshot(Duration.ofSeconds(1)).get(KEY)).contains(KEY);

    List<Context> sent = cluster.received.stream().map(r -> r.getGet().getContext()).toList();
    assertThat(sent).map(Context::getReplicaRead).containsExactly(true, false, false, false);
    assertThat(sent).map(Context::getStaleRead).containsExactly(false, false, true, false);
    assertThat(sent).map(Context::getPeer).startsWith(SECOND, FIRST).endsWith(FIRST);
  }

  @Test
  void aScanFetchesOnlyWhatIsConsumedAndShrinksItsPagesForLargeValues() {
    ByteString value = ByteString.copyFrom(new byte[128 << 10]);
    AtomicLong keys = new AtomicLong();
    cluster.script =
        request -> {
          RawScanResponse.Builder page = RawScanResponse.newBuilder();
          for (int i = 0; i < request.getRawScan().getLimit(); i++) {
            page.addKvsBuilder()
                .setKey(ByteString.copyFrom(Bytes.ofLong(keys.incrementAndGet()).array()))
                .setValue(value);
          }
          return completedFuture(Response.newBuilder().setRawScan(page));
        };

    assertThat(db.raw().scan(Range.all()).stream().limit(40).count()).isEqualTo(40);
    assertThat(cluster.received).map(r -> r.getRawScan().getLimit()).containsExactly(32, 7, 7);
  }

  @Test
  void anInterruptedWriteIsUndeterminedAndKeepsTheInterrupt() {
    respondOnceWith(new CompletableFuture<>());
    Thread.currentThread().interrupt();

    assertThatThrownBy(() -> db.raw().put(KEY, KEY)).isInstanceOf(UndeterminedException.class);
    assertThat(Thread.interrupted()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "localhost",
        "localhost:http",
        "localhost:70000",
        "127.0.0.1:1,",
        "https://127.0.0.1:1"
      })
  void rejectsAMalformedAddressImmediately(String endpoints) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Rutile.connect(endpoints))
        .withMessageContaining("PD address");
  }

  @Test
  void connectErrorIncludesPdAddressAndCause() {
    String address = cluster.address();
    cluster.close();
    ClientOptions shortTimeout = ClientOptions.DEFAULT.withConnectTimeout(Duration.ofMillis(100));

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThatThrownBy(() -> Rutile.connect(address, shortTimeout))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContainingAll(address, "refused"));
  }
}
