package io.rutile.verify.client;

import static io.rutile.cli.testing.OneNode.LONG_TIMEOUT;
import static io.rutile.client.TransactionOptions.OPTIMISTIC;
import static io.rutile.client.TransactionOptions.PESSIMISTIC;
import static io.rutile.client.TransactionOptions.SERIALIZABLE;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.testing.FreePorts;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.ConflictException;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.client.Sequence;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.CommitRole;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.MvccWrite;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.HostPort;
import io.rutile.server.gateway.Gateway;
import io.rutile.verify.workload.CommitMode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests commits whose deciding request, or its response, is lost. Runs in a keyspace of a real
 * store.
 */
@Timeout(180)
class OutcomeTest {
  private static final String KEYSPACE = "x\0\0\0";
  private static final ClientOptions OPTIONS = OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("DEFAULT");
  private static final CommitFaults FAULTS = new CommitFaults();

  @TempDir static Path directory;
  private static String storeAddress;
  private static FlakyProxy proxy;
  private static OneNode cluster;
  private static Gateway gateway;
  private static Rutile db;
  private static Rutile remote;
  private static int tests;

  /** The primary key, and a secondary one in another region. No other test uses them. */
  private final Bytes left = Bytes.of("a" + ++tests + "/");

  private final Bytes right = Bytes.of("x" + tests + "/");

  @BeforeAll
  static void start() throws IOException {
    storeAddress = "127.0.0.1:" + FreePorts.next();
    proxy = new FlakyProxy(storeAddress, 0, FAULTS);
    cluster = OneNode.start(directory, proxy.storeSettings());
    cluster.split(KEYSPACE + "m", false);
    db = cluster.connect(OPTIONS);
    List<String> pd = List.of(cluster.pd.clientUrl());
    gateway = Gateway.start(new Gateway.Config(new HostPort("127.0.0.1", 0), null, pd, null));
    remote = Rutile.connect("127.0.0.1:" + gateway.port(), OPTIONS);
  }

  @AfterEach
  void clearFaults() {
    FAULTS.failNext(_ -> false, false);
    FAULTS.denyStatusChecks(false);
  }

  @AfterAll
  static void stop() {
    remote.close();
    gateway.close();
    db.close();
    cluster.close();
    proxy.close();
  }

  /** Which keys a transaction writes, and which of its requests is made to fail. */
  enum Shape {
    ONE_REGION,
    PRIMARY_OF_TWO,
    SECONDARY_OF_TWO,
    PRIMARY_ONLY_LOCKED
  }

  /** 1PC needs a single region, and a secondary key affects the outcome only in an async commit. */
  static Stream<Arguments> cases() {
    List<Arguments> cases = new ArrayList<>();
    for (CommitMode mode : CommitMode.ALL) {
      for (Shape shape : Shape.values()) {
        if (shape == Shape.ONE_REGION
            || (!mode.onePc() && (mode.asyncCommit() || shape != Shape.SECONDARY_OF_TWO))) {
          cases.addAll(cases(mode.toString(), mode.options(), shape));
        }
      }
    }
    cases.addAll(cases("serializable", SERIALIZABLE, Shape.PRIMARY_OF_TWO));
    cases.addAll(
        cases("serializable", PESSIMISTIC.withSerializable(true), Shape.PRIMARY_ONLY_LOCKED));
    return cases.stream();
  }

  /**
   * The lock TTL outlasts the test, so locks disappear only if the transaction is explicitly
   * resolved.
   */
  private static List<Arguments> cases(String name, TransactionOptions options, Shape shape) {
    var longTtlOptions = Named.of(name, options.withLockTtl(Duration.ofHours(1)));
    return List.of(
        Arguments.of(longTtlOptions, shape, true), Arguments.of(longTtlOptions, shape, false));
  }

  private Bytes writtenKey(Shape shape) {
    return shape == Shape.ONE_REGION ? left : right;
  }

  /** The scan makes a serializable transaction validate its reads. */
  private Consumer<Transaction> increment(Shape shape) {
    return txn -> {
      txn.scan(Range.prefix(Bytes.of("empty/"))).toList();
      if (shape == Shape.PRIMARY_ONLY_LOCKED) {
        txn.getForUpdate(left);
      } else if (shape != Shape.ONE_REGION) {
        txn.put(left, Bytes.ofLong(txn.get(left).map(Bytes::toLong).orElse(0L) + 1));
      }
      Bytes key = writtenKey(shape);
      txn.put(key, Bytes.ofLong(txn.get(key).map(Bytes::toLong).orElse(0L) + 1));
    };
  }

  /** Matches the request that takes the transaction past its commit point, for one of its keys. */
  private Predicate<Request> decidingRequest(Shape shape) {
    ByteString key = wireKey(shape == Shape.SECONDARY_OF_TWO ? right : left);
    return request -> {
      PrewriteRequest prewrite = request.getPrewrite();
      return request.getCommit().getCommitRole() == CommitRole.Primary
          || ((prewrite.getTryOnePc() || prewrite.getUseAsyncCommit())
              && prewrite.getMutations(0).getKey().equals(key));
    };
  }

  @ParameterizedTest(name = "{0}, {1}, delivered {2}")
  @MethodSource("cases")
  void runAppliesItsBodyExactlyOnce(TransactionOptions options, Shape shape, boolean delivered) {
    AtomicInteger attempts = new AtomicInteger();
    Consumer<Transaction> body = increment(shape).andThen(_ -> attempts.incrementAndGet());

    FAULTS.failNext(decidingRequest(shape), delivered);
    remote.update(options, body);
    deliverLate();
    assertThat(attempts.getAndSet(0)).isEqualTo(delivered ? 1 : 2);
    assertThat(db.snapshot().get(writtenKey(shape))).contains(Bytes.ofLong(1));

    FAULTS.failNext(decidingRequest(shape), delivered);
    db.runAsync(
            options,
            txn -> {
              body.accept(txn);
              return completedFuture(true);
            })
        .join();
    deliverLate();
    assertThat(attempts).hasValue(delivered ? 1 : 2);
    assertThat(db.snapshot().get(writtenKey(shape))).contains(Bytes.ofLong(2));
  }

  @ParameterizedTest(name = "{0}, {1}, delivered {2}")
  @MethodSource("cases")
  void anotherClientCanDetermineTheOutcome(
      TransactionOptions options, Shape shape, boolean delivered) {
    String token = commitUndetermined(options, shape, delivered);

    OptionalLong outcome = remote.outcome(token);
    deliverLate();

    assertThat(outcome.isPresent()).isEqualTo(delivered);
    assertThat(db.outcomeAsync(token).join()).isEqualTo(outcome);
    assertThat(db.snapshot().get(writtenKey(shape)).isPresent()).isEqualTo(delivered);
    outcome.ifPresent(commitTs -> {
      assertThat(db.snapshot(commitTs).get(writtenKey(shape))).isPresent();
      assertThat(db.snapshot(commitTs - 1).get(writtenKey(shape))).isEmpty();
    });
  }

  private String commitUndetermined(TransactionOptions options, Shape shape, boolean delivered) {
    FAULTS.failNext(decidingRequest(shape), delivered);
    FAULTS.denyStatusChecks(true);
    UndeterminedException undetermined =
        catchThrowableOfType(
            UndeterminedException.class, () -> db.update(options, increment(shape)));
    FAULTS.denyStatusChecks(false);
    return undetermined.token().orElseThrow();
  }

  private void deliverLate() {
    Request request = FAULTS.failedRequest();
    assertThat(request).isNotNull();
    if (request.hasPrewrite()) {
      cluster.resend(Rpc.PREWRITE, request.getPrewrite());
    } else {
      cluster.resend(Rpc.COMMIT, request.getCommit());
    }
  }

  /**
   * A lock request can also arrive after its transaction has ended. Its lock then sits on top of
   * the commit record.
   */
  @Test
  void aLateLockDoesNotHideACommit() {
    String token = commitUndetermined(PESSIMISTIC, Shape.ONE_REGION, true);
    PrewriteRequest prewrite = FAULTS.failedRequest().getPrewrite();
    assertThat(cluster.resend(Rpc.PESSIMISTIC_LOCK, lockRequestFor(prewrite)).getErrorsList())
        .isEmpty();
    deliverLate();

    OptionalLong outcome = db.outcome(token);
    assertThat(db.snapshot(outcome.orElseThrow() - 1).get(left)).isEmpty();
    assertThat(db.snapshot().get(left)).contains(Bytes.ofLong(1));
  }

  private static PessimisticLockRequest lockRequestFor(PrewriteRequest prewrite) {
    return PessimisticLockRequest.newBuilder()
        .setContext(prewrite.getContext())
        .addMutations(
            Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(prewrite.getPrimaryLock()))
        .setPrimaryLock(prewrite.getPrimaryLock())
        .setStartVersion(prewrite.getStartVersion())
        .setForUpdateTs(prewrite.getForUpdateTs())
        .setLockTtl(LONG_TIMEOUT.toMillis())
        .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock)
        .build();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void outcomeBelowTheSafePointRequiresACommitRecord(boolean delivered) {
    String token = commitUndetermined(OPTIMISTIC, Shape.ONE_REGION, delivered);
    cluster.pdClient().updateGcSafePoint(CommitFaults.startTs(FAULTS.failedRequest()) + 1).join();

    if (delivered) {
      assertThat(db.outcome(token)).isPresent();
    } else {
      assertThatThrownBy(() -> db.outcome(token)).isInstanceOf(SnapshotTooOldException.class);
    }
  }

  /** Runs nightly, because a store polls the safe point only every ten seconds. */
  @Test
  @Tag("night")
  void garbageCollectedCommitIsNotReportedAsRolledBack() {
    String overwritten = commitUndetermined(OPTIMISTIC, Shape.ONE_REGION, true);
    String onlyLocked = commitUndetermined(PESSIMISTIC, Shape.PRIMARY_ONLY_LOCKED, true);
    assertThat(db.outcome(onlyLocked)).isPresent();
    assertThat(db.snapshot().get(right)).isPresent();
    String lostCommit = commitUndetermined(OPTIMISTIC, Shape.ONE_REGION, false);
    assertThat(db.outcome(lostCommit)).isEmpty();
    String newest = commitUndetermined(OPTIMISTIC, Shape.ONE_REGION, true);
    long commitTs = db.outcome(newest).orElseThrow();

    // GC runs during the first call, between its safe point check and its CheckTxnStatus.
    AtomicBoolean collected = new AtomicBoolean();
    FAULTS.failNext(
        request -> {
          if (request.hasCheckTxnStatus() && !collected.get()) {
            gcAllVersionsExcept(commitTs, request.getCheckTxnStatus().getContext());
            collected.set(true);
          }
          return false;
        },
        false);
    for (String token : List.of(overwritten, overwritten, onlyLocked, lostCommit)) {
      assertThatThrownBy(() -> remote.outcome(token)).isInstanceOf(SnapshotTooOldException.class);
      assertThat(collected).isTrue();
    }
    assertThat(remote.outcome(newest)).hasValue(commitTs);
    assertThat(db.snapshot().get(left)).contains(Bytes.ofLong(2));
  }

  /**
   * Waits until the primary key has one record left. This bypasses the proxy, whose thread is
   * blocked meanwhile.
   */
  private void gcAllVersionsExcept(long commitTs, Context region) {
    cluster.pdClient().updateGcSafePoint(db.timestamp()).join();
    MvccGetByKeyRequest request =
        MvccGetByKeyRequest.newBuilder().setContext(region).setKey(wireKey(left)).build();
    try (OneNode.Client client = cluster.client()) {
      var store = TikvGrpc.newBlockingStub(client.channels.channel(storeAddress));
      await()
          .atMost(LONG_TIMEOUT)
          .untilAsserted(() ->
              assertThat(store.mvccGetByKey(request).getInfo().getWritesList())
                  .map(MvccWrite::getCommitTs)
                  .containsExactly(commitTs));
    }
  }

  @Test
  void rejectsAlteredTokensAndTokensOfOtherKeyspaces() {
    String token = commitUndetermined(OPTIMISTIC, Shape.ONE_REGION, true);
    try (PdHttp pd = new PdHttp(cluster.pd.clientUrl(), null)) {
      pd.post("/pd/api/v2/keyspaces", Map.of("name", "shop"));
    }
    for (ClientOptions other :
        List.of(OneNode.LONG_TIMEOUT_OPTIONS, OPTIONS.withKeyspace("shop"))) {
      try (Rutile otherClient = cluster.connect(other)) {
        assertThatIllegalArgumentException()
            .isThrownBy(() -> otherClient.outcome(token))
            .withMessageContaining("keyspace ID 0");
      }
    }
    for (int i = 0; i < token.length() - 1; i++) {
      char other = token.charAt(i) == 'A' ? 'B' : 'A';
      String head = token.substring(0, i);
      for (String altered : List.of(head, head + '!', head + other + token.substring(i + 1))) {
        assertThatIllegalArgumentException().isThrownBy(() -> db.outcome(altered));
      }
    }
  }

  @Test
  void lostCommitFailsAsUnavailableAfterTheRetryTimeout() {
    FAULTS.failNext(decidingRequest(Shape.ONE_REGION), false);
    TransactionOptions noRetries = OPTIMISTIC.withRetryTimeout(Duration.ofNanos(1));

    assertThatThrownBy(() -> db.update(noRetries, increment(Shape.ONE_REGION)))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("did not commit");
    deliverLate();
    assertThat(db.snapshot().get(left)).isEmpty();
  }

  @Test
  void runRethrowsAnotherTransactionsUndeterminedOutcome() {
    FAULTS.failNext(decidingRequest(Shape.ONE_REGION), true);
    Consumer<Transaction> nested =
        outer -> {
          outer.put(right, right);
          Transaction inner = db.begin();
          inner.add(left, 1);
          inner.commit();
        };

    UndeterminedException undetermined =
        catchThrowableOfType(UndeterminedException.class, () -> db.update(nested));
    assertThat(db.outcome(undetermined.token().orElseThrow())).isPresent();
    assertThat(db.snapshot().getAll(List.of(left, right))).isEqualTo(Map.of(left, Bytes.ofLong(1)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBodyThatMayHaveCommittedItselfIsNotRunAgain(boolean undetermined) {
    FAULTS.failNext(undetermined ? decidingRequest(Shape.ONE_REGION) : _ -> false, true);
    AtomicInteger attempts = new AtomicInteger();
    Consumer<Transaction> body =
        txn -> {
          txn.add(left, 1);
          assertThat(catchThrowableOfType(UndeterminedException.class, txn::commit) != null)
              .isEqualTo(undetermined);
          if (attempts.incrementAndGet() == 1) {
            throw new ConflictException("of another transaction");
          }
        };

    assertThatThrownBy(() -> db.update(body)).isInstanceOf(ConflictException.class);
    assertThat(db.snapshot().get(left)).contains(Bytes.ofLong(1));
  }

  /** Each commit waits for the holder's lock, so it cannot finish before the interrupt is seen. */
  @Test
  void interruptedCommitIsAbortedOrUndetermined() {
    Transaction locking = db.begin();
    try (Transaction holder = db.begin(PESSIMISTIC.withLockTtl(LONG_TIMEOUT))) {
      holder.getAll(List.of(left, right));
      locking.add(right, 1);
      assertThat(interruptedCommit(locking)).isExactlyInstanceOf(RutileClientException.class);

      // A transaction that is over a second old first asks PD for the safe point, and is then
      // stopped by the interrupt before it prewrites. Retry in that case.
      RutileClientException failure;
      do {
        Transaction prewriting = db.begin();
        prewriting.put(left, left);
        failure = interruptedCommit(prewriting);
      } while (!(failure instanceof UndeterminedException));
      assertThat(db.outcome(((UndeterminedException) failure).token().orElseThrow())).isEmpty();
    }

    db.update(txn -> txn.add(right, 10)); // This queues behind the older transaction.
    assertThat(db.snapshot().getAll(List.of(left, right)))
        .isEqualTo(Map.of(right, Bytes.ofLong(10)));
  }

  private static RutileClientException interruptedCommit(Transaction txn) {
    Thread.currentThread().interrupt();
    RutileClientException failure = catchThrowableOfType(RutileClientException.class, txn::commit);
    assertThat(Thread.interrupted()).isTrue();
    return failure;
  }

  @Test
  void sequenceSkipsABlockWhoseCommitIsUndetermined() {
    Sequence ids = db.sequence(left, 10);
    FAULTS.failNext(decidingRequest(Shape.ONE_REGION), true);
    FAULTS.denyStatusChecks(true);

    assertThatThrownBy(ids::next).isInstanceOf(UnavailableException.class);
    FAULTS.denyStatusChecks(false);
    assertThat(List.of(ids.next(), ids.next())).containsExactly(11L, 12L);
  }

  private static ByteString wireKey(Bytes key) {
    return ByteString.copyFrom(Bytes.of(KEYSPACE).concat(key).toByteArray());
  }
}
