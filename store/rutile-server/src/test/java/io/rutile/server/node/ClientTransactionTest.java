package io.rutile.server.node;

import static io.rutile.server.node.FaultyProxy.Fault.LOSE_REQUEST;
import static io.rutile.server.node.FaultyProxy.Fault.LOSE_RESPONSE;
import static io.rutile.server.node.FaultyProxy.Fault.LOSE_RESPONSE_RETRYABLY;
import static io.rutile.server.node.FaultyProxy.Fault.NONE;
import static io.rutile.server.node.FaultyProxy.Fault.REJECT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.kv.KeyMode;
import io.rutile.client.kv.KvException;
import io.rutile.client.kv.RawClient;
import io.rutile.client.kv.Transaction;
import io.rutile.client.kv.TxnClient;
import io.rutile.client.kv.TxnOptions;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Java client's transactions and lock resolution against a real store, through a proxy that
 * loses chosen requests and responses.
 */
@SuppressWarnings("deprecation") // The deprecated forwarding API is under test too.
class ClientTransactionTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The clock of this PD advances a millisecond per timestamp, so these locks expire at once. */
  private static final TxnOptions EXPIRING = new TxnOptions(false, false, 1);

  private static final TxnOptions EXPIRING_ASYNC = new TxnOptions(true, false, 1);

  @TempDir static Path directory;

  private static StoreGroup stores;
  private static FaultyProxy proxy;
  private static ChannelPool channels;
  private static PdClient pd;
  private static TxnClient client;
  private static int tests;

  /** Two keys that no other test uses, in different regions. */
  private final byte[] left = bytes("a" + ++tests + "/");

  private final byte[] right = bytes("x" + tests + "/");

  @BeforeAll
  static void start() throws Exception {
    stores = new StoreGroup(directory, 1, Map.of());
    long storeId = stores.nodes().getFirst().storeId();
    byte[] middle = KeyCodec.encode(bytes("m"));
    await()
        .atMost(TIMEOUT)
        .until(() ->
            !stores
                .tikv(storeId)
                .splitRegion(
                    SplitRegionRequest.newBuilder()
                        .setContext(stores.leader(middle))
                        .addSplitKeys(ByteString.copyFromUtf8("m"))
                        .build())
                .hasRegionError());
    await().atMost(TIMEOUT).until(() -> stores.pd.regions.size() == 2);
    proxy = new FaultyProxy(stores.channel(storeId));
    channels = new ChannelPool(ChannelOptions.DEFAULT);
    pd = GrpcPdClient.connect(channels, List.of(stores.pd.endpoint()), Clock.system(), TIMEOUT);
    client = new TxnClient(channels, pointingToProxy(), KeyMode.TXN_V1, Clock.system());
    // Lets the client learn both regions, and the store sync max_ts, before any fault is counted.
    commit(TxnOptions.ASYNC_COMMIT, txn -> writeBoth(txn, bytes("b"), bytes("y")));
  }

  private static PdClient pointingToProxy() {
    Store store = Store.newBuilder().setAddress(proxy.address()).build();
    return (PdClient)
        Proxy.newProxyInstance(
            PdClient.class.getClassLoader(),
            new Class<?>[] {PdClient.class},
            (_, method, arguments) ->
                method.getName().equals("getStore")
                    ? CompletableFuture.completedFuture(store)
                    : method.invoke(pd, arguments));
  }

  @AfterAll
  static void stop() throws Exception {
    pd.close();
    channels.close();
    proxy.close();
    stores.close();
  }

  @AfterEach
  void checkAllFaultsWereInjected() {
    assertThat(proxy.allInjected()).isTrue();
  }

  @Test
  void arraysAreCopiedOnTheWayInAndOut() {
    commit(txn -> {
      byte[] key = left.clone();
      byte[] value = bytes("one");
      txn.getForUpdate(key);
      txn.put(key, value);
      System.arraycopy(right, 0, key, 0, key.length);
      System.arraycopy(bytes("two"), 0, value, 0, value.length);
      txn.insert(key, value);
      Arrays.fill(key, (byte) 0);
      Arrays.fill(value, (byte) 0);
      txn.writes().keySet().forEach(returnedKey -> Arrays.fill(returnedKey, (byte) 0));
    });

    assertThat(read(left)).contains("one");
    assertThat(read(right)).contains("two");
  }

  @Test
  void endedTransactionCanReadButDoesNotSeeRolledBackWrites() {
    Transaction rolledBack = client.begin(TxnOptions.DEFAULT);
    rolledBack.put(left, right);
    rolledBack.rollback();
    Transaction committed = client.begin(TxnOptions.DEFAULT);
    committed.put(left, right);
    committed.commit();

    assertThat(committed.get(left)).contains(right);
    assertThat(rolledBack.get(left)).isEmpty();
    assertThat(rolledBack.batchGet(List.of(left))).isEmpty();
  }

  @Test
  void anEndedTransactionRejectsWritesAndLocks() {
    Transaction committed = client.begin(TxnOptions.DEFAULT);
    committed.commit();
    Transaction rolledBack = client.begin(TxnOptions.DEFAULT);
    rolledBack.rollback();
    List<Consumer<Transaction>> operations =
        List.of(
            txn -> txn.put(left, left),
            txn -> txn.insert(left, left),
            txn -> txn.delete(left),
            txn -> txn.getForUpdate(left),
            Transaction::commit);

    for (Consumer<Transaction> operation : operations) {
      assertThatIllegalStateException()
          .isThrownBy(() -> operation.accept(committed))
          .withMessageContaining("committed");
      assertThatIllegalStateException()
          .isThrownBy(() -> operation.accept(rolledBack))
          .withMessageContaining("rolled back");
    }
    assertThatIllegalStateException().isThrownBy(committed::rollback);
  }

  @Test
  void readsSeeOwnWrites() {
    commit(txn -> List.of("1", "2", "3", "4").forEach(name -> txn.put(subKey(name), bytes("old"))));
    commit(txn -> {
      txn.delete(subKey("1"));
      txn.put(subKey("2"), bytes("new"));
      txn.put(subKey("5"), bytes("added"));

      assertThat(txn.getForUpdate(subKey("1"))).isEmpty();
      assertThat(txn.getForUpdate(subKey("2"))).contains(bytes("new"));
      assertThat(values(txn.scan(subKey(""), subKey("9"), 2))).containsExactly("new", "old");
      assertThat(values(txn.scan(subKey("4"), subKey("9"), 9))).containsExactly("old", "added");
      assertThat(values(txn.batchGet(List.of(subKey("1"), subKey("2"), subKey("3")))))
          .containsExactlyInAnyOrder("new", "old");
    });

    assertThat(read(subKey("1"))).isEmpty();
    assertThat(read(subKey("2"))).contains("new");
  }

  @Test
  void anInsertNeverOverwritesAnExistingKey() {
    commit(txn -> txn.put(left, bytes("old")));
    List<Consumer<Transaction>> followUps =
        List.of(
            _ -> {},
            txn -> txn.put(left, left),
            txn -> txn.delete(left),
            txn -> txn.getForUpdate(left));

    for (Consumer<Transaction> followUp : followUps) {
      Consumer<Transaction> insert = txn -> txn.insert(left, left);
      assertThat(failure(TxnOptions.DEFAULT, insert.andThen(followUp)))
          .isEqualTo(KvException.Kind.ALREADY_EXISTS);
      assertThat(locks(left)).isZero();
    }
    assertThat(read(left)).contains("old");
  }

  @Test
  void insertChecksExistenceAgainstOwnWrites() {
    commit(txn -> txn.put(left, bytes("old")));
    commit(txn -> {
      txn.delete(left);
      txn.insert(left, bytes("new"));
    });
    Consumer<Transaction> put = txn -> txn.put(right, right);

    assertThat(read(left)).contains("new");
    assertThat(failure(TxnOptions.DEFAULT, put.andThen(txn -> txn.insert(right, right))))
        .isEqualTo(KvException.Kind.ALREADY_EXISTS);
  }

  @Test
  void aConflictLeavesNoLocksAndRollbackDoesNotHideIt() {
    KvException.Kind kind =
        failure(
            TxnOptions.DEFAULT,
            txn -> {
              txn.getForUpdate(left);
              writeBoth(txn, left, right);
              commit(other -> other.put(right, bytes("first")));
            });

    assertThat(kind).isEqualTo(KvException.Kind.CONFLICT);
    assertThat(locks(left)).isZero();
    assertThat(read(right)).contains("first");
  }

  @Test
  void aKeyThatCouldNotBeLockedDoesNotBecomeThePrimary() {
    proxy.inject(TikvGrpc.getKvPessimisticLockMethod(), LOSE_RESPONSE);
    commit(txn -> {
      assertThat(catchThrowableOfType(KvException.class, () -> txn.getForUpdate(left))).isNotNull();
      txn.put(right, bytes("v"));
    });

    assertThat(read(right)).contains("v");
    assertThat(locks(left)).isZero();
  }

  @Test
  void anUnansweredTwoPhasePrewriteIsRolledBack() {
    proxy.inject(TikvGrpc.getKvPrewriteMethod(), NONE, LOSE_RESPONSE);

    assertThat(failure(TxnOptions.DEFAULT, this::writeBoth)).isEqualTo(KvException.Kind.TIMEOUT);
    assertThat(locks(left) + locks(right)).isZero();
    assertThat(read(left)).isEmpty();
  }

  @Test
  void aRejectedPrimaryCommitIsRolledBack() {
    proxy.inject(TikvGrpc.getKvCommitMethod(), REJECT);

    assertThat(failure(TxnOptions.DEFAULT, this::writeBoth)).isEqualTo(KvException.Kind.ABORTED);
    assertThat(locks(left) + locks(right)).isZero();
  }

  @Test
  void readersFinishATransactionWhosePrimaryCommitted() {
    proxy.inject(TikvGrpc.getKvCommitMethod(), LOSE_RESPONSE);

    assertThat(failure(TxnOptions.DEFAULT, this::writeBoth))
        .isEqualTo(KvException.Kind.UNDETERMINED);
    assertThat(locks(right)).isOne();
    assertThat(read(right)).contains("v");
    assertThat(locks(right)).isZero();
  }

  @Test
  void readersRollBackAnExpiredTransaction() {
    proxy.inject(TikvGrpc.getKvCommitMethod(), LOSE_REQUEST);

    assertThat(failure(EXPIRING, this::writeBoth)).isEqualTo(KvException.Kind.UNDETERMINED);
    assertThat(read(right)).isEmpty();
    assertThat(locks(left) + locks(right)).isZero();
  }

  @Test
  void readersBypassALiveLockWithoutRemovingIt() {
    proxy.inject(TikvGrpc.getKvCommitMethod(), LOSE_REQUEST);

    assertThat(failure(TxnOptions.DEFAULT, this::writeBoth))
        .isEqualTo(KvException.Kind.UNDETERMINED);
    assertThat(read(right)).isEmpty();
    assertThat(locks(left) + locks(right)).isEqualTo(2);
  }

  @Test
  void anAsyncCommitWhosePrewritesAllArrivedIsCommitted() {
    proxy.inject(TikvGrpc.getKvPrewriteMethod(), NONE, LOSE_RESPONSE);
    assertThat(failure(EXPIRING_ASYNC, this::writeBoth)).isEqualTo(KvException.Kind.UNDETERMINED);

    proxy.inject(TikvGrpc.getKvCheckSecondaryLocksMethod(), LOSE_RESPONSE_RETRYABLY);
    assertThat(read(left)).contains("v");
    assertThat(read(right)).contains("v");
  }

  /** A TTL of 0 in the primary's status must not be mistaken for a rollback. */
  @Test
  void anAsyncCommitWithoutTtlIsResolvedAsAWhole() {
    proxy.inject(TikvGrpc.getKvCommitMethod(), LOSE_REQUEST);
    commit(new TxnOptions(true, false, 0), this::writeBoth);

    assertThat(read(right)).contains("v");
    assertThat(read(left)).contains("v");
  }

  @Test
  void anAsyncCommitWithAMissingPrewriteIsRolledBackByReaders() {
    proxy.inject(TikvGrpc.getKvPrewriteMethod(), NONE, LOSE_REQUEST);

    assertThat(failure(EXPIRING_ASYNC, this::writeBoth)).isEqualTo(KvException.Kind.UNDETERMINED);
    assertThat(read(left)).isEmpty();
    assertThat(locks(left)).isZero();
  }

  @Test
  void aWriterRemovesAnExpiredPessimisticLock() {
    Transaction abandoned = client.begin(EXPIRING);
    abandoned.getForUpdate(left);
    commit(txn -> txn.put(left, bytes("v")));

    assertThat(read(left)).contains("v");
    assertThat(catchThrowableOfType(KvException.class, abandoned::commit)).isNotNull();
  }

  private static void commit(Consumer<Transaction> body) {
    commit(TxnOptions.DEFAULT, body);
  }

  private static void commit(TxnOptions options, Consumer<Transaction> body) {
    Transaction txn = client.begin(options);
    body.accept(txn);
    txn.commit();
  }

  /** Runs a transaction whose commit fails, and rolls it back as a caller's catch block would. */
  private static KvException.Kind failure(TxnOptions options, Consumer<Transaction> body) {
    Transaction txn = client.begin(options);
    body.accept(txn);
    KvException failure = catchThrowableOfType(KvException.class, txn::commit);
    assertThat(failure).isNotNull().hasNoSuppressedExceptions();
    txn.rollback();
    assertThatIllegalStateException().isThrownBy(txn::commit).withCause(failure);
    return failure.kind();
  }

  private void writeBoth(Transaction txn) {
    writeBoth(txn, left, right);
  }

  private static void writeBoth(Transaction txn, byte[] first, byte[] second) {
    txn.put(first, bytes("v"));
    txn.put(second, bytes("v"));
  }

  private static Optional<String> read(byte[] key) {
    return client.snapshot(client.timestamp()).get(key).map(value -> new String(value, UTF_8));
  }

  private static long locks(byte[] key) {
    byte[] encoded = KeyCodec.encode(key);
    var response =
        stores
            .tikv(stores.leaderStore(encoded))
            .kvScanLock(
                ScanLockRequest.newBuilder()
                    .setContext(stores.leader(encoded))
                    .setMaxVersion(client.timestamp())
                    .build());
    assertThat(response.hasRegionError()).isFalse();
    return response.getLocksList().stream()
        .filter(lock -> lock.getKey().equals(ByteString.copyFrom(key)))
        .count();
  }

  private byte[] subKey(String name) {
    return bytes(new String(left, UTF_8) + name);
  }

  private static List<String> values(List<RawClient.Pair> pairs) {
    return pairs.stream().map(pair -> new String(pair.value(), UTF_8)).toList();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
