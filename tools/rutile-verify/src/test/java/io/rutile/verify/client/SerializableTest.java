package io.rutile.verify.client;

import static io.rutile.cli.testing.OneNode.LONG_TIMEOUT;
import static io.rutile.client.TransactionOptions.OPTIMISTIC;
import static io.rutile.client.TransactionOptions.PESSIMISTIC;
import static io.rutile.client.TransactionOptions.SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.ConflictException;
import io.rutile.client.Range;
import io.rutile.client.RejectedException;
import io.rutile.client.Rutile;
import io.rutile.client.Scan;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which conflicts fail a serializable commit, against a real store and PD. */
@Timeout(180)
class SerializableTest {
  private static final Bytes VALUE = Bytes.of("value");

  @TempDir static Path directory;
  private static OneNode cluster;
  private static Rutile db;
  private static int prefixes;

  private String prefix = nextPrefix();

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

  @Test
  void pointReadsConflictWhetherOrNotTheKeyExists() {
    assertThat(conflictingKeys(txn -> txn.get(key(2)))).isEqualTo("2");
    assertThat(conflictingKeys(txn -> txn.getAsync(key(3)).join())).isEqualTo("3");
    assertThat(conflictingKeys(txn -> txn.getAll(List.of(key(1), key(4))))).isEqualTo("14");
  }

  @Test
  void scanConflictsOnlyOnTheRangeThatWasConsumed() {
    assertThat(conflictingKeys(txn -> scan(txn).keysOnly().toList())).isEqualTo("12345");
    assertThat(conflictingKeys(txn -> scan(txn).limit(2).toListAsync().join())).isEqualTo("1234");
    assertThat(conflictingKeys(txn -> scan(txn).reverse().limit(1).forEachAsync(_ -> {}).join()))
        .isEqualTo("45");
    assertThat(conflictingKeys(txn -> assertThat(scan(txn).iterator()).hasNext())).isEqualTo("12");
    assertThat(conflictingKeys(txn -> scan(txn).limit(0).toList())).isEmpty();
  }

  @Test
  void anUnboundedScanCoversEveryRegion() {
    Consumer<Transaction> read = txn -> txn.scan(Range.all()).keysOnly().toList();

    assertThat(commits(SERIALIZABLE, read, () -> {})).isTrue();
    assertThat(commits(SERIALIZABLE, read, () -> put(Bytes.of("zz")))).isFalse();
  }

  @Test
  void aChangeThatWasUndoneStillConflicts() {
    Runnable insertAndDelete =
        () -> {
          put(key(1));
          db.update(txn -> txn.delete(key(1)));
        };

    assertThat(commits(SERIALIZABLE, txn -> txn.get(key(1)), insertAndDelete)).isFalse();
    assertThat(commits(SERIALIZABLE, txn -> scan(txn).toList(), insertAndDelete)).isFalse();
    assertThat(commits(OPTIMISTIC, txn -> scan(txn).toList(), insertAndDelete)).isTrue();
  }

  @Test
  void aPessimisticTransactionValidatesItsScans() {
    TransactionOptions options = PESSIMISTIC.withSerializable(true);
    Consumer<Transaction> read =
        txn -> {
          txn.get(key(1));
          scan(txn).toList();
        };

    assertThat(commits(options, read, () -> put(key(6)))).isTrue();
    assertThat(commits(options, read, () -> put(key(3)))).isFalse();
  }

  @Test
  void aLaterLockDoesNotHideAStaleRead() {
    try (Transaction txn = db.begin(SERIALIZABLE)) {
      txn.get(key(1));
      put(key(1));
      txn.getForUpdate(key(1));

      assertThatThrownBy(txn::commit)
          .isInstanceOf(ConflictException.class)
          .hasMessageContaining(key(1).toUtf8());
    }
  }

  @Test
  void olderOnePhaseCommitGetsACommitTsAboveTheValidatedTransaction() {
    long writerTs = db.timestamp();
    long commitTs;
    try (Transaction txn = db.begin(SERIALIZABLE)) {
      txn.get(key(1));
      txn.put(key(2), VALUE);
      commitTs = txn.commit();
    }

    assertThat(prewrite(key(1), writerTs, r -> r.setTryOnePc(true)).getOnePcCommitTs())
        .isGreaterThan(commitTs);
  }

  @Test
  void aLockConflictsOnlyIfItCanStillCommitFirst() {
    long olderTs = db.timestamp() - TimeStamp.compose(10, 0);
    Consumer<Transaction> read = txn -> scan(txn).toList();

    assertThat(commits(SERIALIZABLE, read, () -> prewrite(key(1), olderTs, r -> r.setLockTtl(0))))
        .as("expired")
        .isTrue();
    assertThat(
            commits(
                SERIALIZABLE,
                read,
                () -> prewrite(key(2), db.timestamp(), r -> r.setMinCommitTs(olderTs))))
        .as("pushed")
        .isTrue();
    assertThat(commits(SERIALIZABLE, read, () -> prewrite(key(3), db.timestamp(), r -> r)))
        .as("undecided")
        .isFalse();
  }

  /** A lock left by one test would block the unbounded scan of another. */
  @AfterEach
  void rollBackLocks() {
    for (LockInfo lock : cluster.locks(Bytes.of(prefix))) {
      BatchRollbackRequest.Builder request =
          BatchRollbackRequest.newBuilder()
              .setStartVersion(lock.getLockVersion())
              .addKeys(lock.getKey());
      cluster.send(key(0), Rpc.BATCH_ROLLBACK, c -> request.setContext(c).build());
    }
  }

  @Test
  void concurrentBookingsFillARangeExactly() {
    List<CompletableFuture<Boolean>> bookings =
        IntStream.rangeClosed(1, 5).mapToObj(this::bookOneOfTwo).toList();

    assertThat(bookings.stream().filter(CompletableFuture::join)).hasSize(2);
    assertThat(db.snapshot().scan(Range.prefix(Bytes.of(prefix))).toList()).hasSize(2);
  }

  private CompletableFuture<Boolean> bookOneOfTwo(int guest) {
    return db.runAsync(
        SERIALIZABLE,
        txn ->
            scan(txn)
                .toListAsync()
                .thenApply(booked -> {
                  if (booked.size() < 2) {
                    txn.put(key(guest), VALUE);
                  }
                  return booked.size() < 2;
                }));
  }

  @Test
  void readSetLimitAppliesOnlyToWritingTransactions() {
    TransactionOptions small = SERIALIZABLE.withReadSetLimit(200);
    List<Bytes> keys = IntStream.range(0, 9).mapToObj(this::key).toList();

    try (Transaction reader = db.begin(small)) {
      reader.getAll(keys);
      put(key(1));
      assertThat(reader.commit()).isZero();
    }
    assertThatThrownBy(() -> commits(small, txn -> txn.getAll(keys), () -> {}))
        .isInstanceOf(RejectedException.class)
        .hasMessageContaining("withReadSetLimit");
    assertThat(commits(small, txn -> scan(txn).forEach(_ -> {}), () -> {})).isTrue();
    assertThatIllegalArgumentException().isThrownBy(() -> SERIALIZABLE.withReadSetLimit(0));
  }

  /**
   * Returns those of the keys 0 to 6 that make the commit fail when another transaction writes
   * them. Keys 2 and 4 exist beforehand.
   */
  private String conflictingKeys(Consumer<Transaction> read) {
    return IntStream.rangeClosed(0, 6)
        .filter(written -> {
          prefix = nextPrefix();
          db.update(txn -> List.of(key(2), key(4)).forEach(key -> txn.put(key, VALUE)));
          return !commits(SERIALIZABLE, read, () -> put(key(written)));
        })
        .mapToObj(Integer::toString)
        .collect(Collectors.joining());
  }

  private boolean commits(
      TransactionOptions options, Consumer<Transaction> read, Runnable beforeCommit) {
    try (Transaction txn = db.begin(options)) {
      read.accept(txn);
      beforeCommit.run();
      txn.put(Bytes.of("x" + txn.startTimestamp()), VALUE);
      return txn.commit() > 0;
    } catch (ConflictException e) {
      return false;
    }
  }

  private static PrewriteResponse prewrite(
      Bytes key, long startTs, UnaryOperator<PrewriteRequest.Builder> change) {
    ByteString target = ByteString.copyFrom(key.toByteArray());
    PrewriteRequest.Builder request =
        change.apply(
            PrewriteRequest.newBuilder()
                .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(target).setValue(target))
                .setPrimaryLock(target)
                .setStartVersion(startTs)
                .setLockTtl(LONG_TIMEOUT.toMillis()));
    PrewriteResponse response = cluster.send(key, Rpc.PREWRITE, c -> request.setContext(c).build());
    assertThat(response.getErrorsList()).isEmpty();
    return response;
  }

  private static void put(Bytes key) {
    db.update(txn -> txn.put(key, VALUE));
  }

  private Scan scan(Transaction txn) {
    return txn.scan(Range.of(key(1), key(6)));
  }

  private Bytes key(int number) {
    return Bytes.of(prefix + number);
  }

  private static String nextPrefix() {
    return "a" + ++prefixes + "/";
  }
}
