package io.rutile.verify.client;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.base.codec.TimeStamp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Change;
import io.rutile.client.ConflictException;
import io.rutile.client.Expiring;
import io.rutile.client.KeyValue;
import io.rutile.client.Page;
import io.rutile.client.Rutile;
import io.rutile.client.Scan;
import io.rutile.client.Subspace;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.Watch;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests expiring keys on an API V1 store, which has no native TTL support. */
@Timeout(180)
class ExpiringTest {
  private static final Duration SHORT_TTL = Duration.ofMillis(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Bytes VALUE = Bytes.fromHex("00ff61");
  private static final Executor THREADS = Thread::startVirtualThread;

  @TempDir static Path directory;
  private static OneNode cluster;
  private static Rutile db;

  private Subspace data;
  private Subspace index;
  private Expiring expiring;
  private Bytes key;

  @BeforeAll
  static void start() {
    cluster = OneNode.start(directory, Map.of());
    db = cluster.db();
    cluster.split("\2index", false); // The keys and their index are then in different regions.
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void chooseKeys(TestInfo test) {
    data = Subspace.of("data", test.getDisplayName());
    index = Subspace.of("index", test.getDisplayName());
    expiring = new Expiring(index);
    key = data.key("key");
  }

  private void awaitExpiry(Bytes expired) {
    await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> expiring.get(db.snapshot(), expired).isEmpty());
  }

  /**
   * Returns a transaction that began while the key was live and is still open after the key has
   * expired.
   */
  private Transaction beginBeforeExpiry(TransactionOptions options) {
    for (Duration ttl = Duration.ofMillis(200); ; ttl = ttl.multipliedBy(2)) {
      Duration attemptTtl = ttl;
      long deadline =
          db.run(txn -> {
            expiring.put(txn, key, VALUE, attemptTtl);
            return expiring.expiresAt(txn, key).orElseThrow().toEpochMilli();
          });
      Transaction txn = db.begin(options);
      if (TimeStamp.physicalMillis(txn.startTimestamp()) < deadline) {
        awaitExpiry(key);
        return txn;
      }
      txn.close();
    }
  }

  @Test
  void expiryIsEvaluatedAtTheSnapshotTimestamp() {
    try (Transaction early = beginBeforeExpiry(TransactionOptions.OPTIMISTIC)) {
      long deadline = expiring.expiresAt(early, key).orElseThrow().toEpochMilli();
      long firstExpired = TimeStamp.compose(deadline, 0);

      assertThat(expiring.get(early, key)).contains(VALUE);
      assertThat(expiring.get(db.snapshot(firstExpired), key)).isEmpty();
      assertThat(expiring.sweep(db)).isOne();
      assertThat(expiring.get(db.snapshot(firstExpired - 1), key)).contains(VALUE);
    }
  }

  @Test
  void aRenewalThatCommitsDuringASweepKeepsTheKey() {
    try (Transaction renewal = beginBeforeExpiry(TransactionOptions.PESSIMISTIC)) {
      assertThat(expiring.renew(renewal, key, HOUR)).isTrue();
      CompletableFuture<Long> swept = new CompletableFuture<>();
      Thread sweeper = Thread.startVirtualThread(() -> swept.complete(expiring.sweep(db)));
      await()
          .until(() ->
              Stream.of(sweeper.getStackTrace())
                  .anyMatch(frame -> frame.getMethodName().equals("getAll")));

      renewal.commit();

      assertThat(swept.join()).isZero();
    }
    assertThat(expiring.get(db.snapshot(), key)).contains(VALUE);
    assertThat(db.snapshot().scan(index.range())).hasSize(1);
  }

  @Test
  void aRenewalThatLosesToASweepFails() {
    try (Transaction renewal = beginBeforeExpiry(TransactionOptions.OPTIMISTIC)) {
      assertThat(expiring.renew(renewal, key, HOUR)).isTrue();
      assertThat(expiring.sweep(db)).isOne();

      assertThatThrownBy(renewal::commit).isInstanceOf(ConflictException.class);
    }
    boolean renewed = db.run(txn -> expiring.renew(txn, key, HOUR));
    assertThat(renewed).isFalse();
  }

  @Test
  void putCanShortenTheTtlButRenewCannot() {
    db.update(txn -> expiring.put(txn, key, VALUE, HOUR));
    var deadline = expiring.expiresAt(db.snapshot(), key);

    db.update(txn -> expiring.renew(txn, key, SHORT_TTL));
    assertThat(expiring.expiresAt(db.snapshot(), key)).isEqualTo(deadline);
    assertThat(db.snapshot().scan(index.range())).hasSize(1);

    db.update(txn -> expiring.put(txn, key, VALUE, SHORT_TTL));
    awaitExpiry(key);
    assertThat(db.snapshot().scan(index.range())).hasSize(1);

    db.update(txn -> expiring.delete(txn, key));
    assertThat(db.snapshot().scan(index.range())).isEmpty();
  }

  @Test
  void concurrentSweepsDeleteEachKeyOnceAndAWatchSeesIt() throws InterruptedException {
    List<Bytes> keys = IntStream.range(0, 300).mapToObj(data::key).toList();
    db.update(txn -> {
      keys.forEach(expiringKey -> expiring.put(txn, expiringKey, VALUE, SHORT_TTL));
      expiring.put(txn, key, VALUE, HOUR);
    });
    awaitExpiry(keys.getFirst());

    try (Watch watch = db.watch(data.key())) {
      var sweeps =
          Stream.generate(() -> supplyAsync(() -> expiring.sweep(db), THREADS)).limit(4).toList();
      assertThat(sweeps.stream().mapToLong(CompletableFuture::join).sum()).isEqualTo(keys.size());
      db.update(txn -> expiring.renew(txn, key, HOUR));

      List<Bytes> deleted = new ArrayList<>();
      for (Change change = watch.take(); change.isDelete(); change = watch.take()) {
        deleted.add(change.key());
      }
      assertThat(deleted).containsExactlyInAnyOrderElementsOf(keys);
    }
    assertThat(db.snapshot().scan(data.range())).map(KeyValue::key).containsExactly(key);
    assertThat(db.snapshot().scan(index.range())).hasSize(1);
  }

  @Test
  void scansAndPagesSkipExpiredKeys() {
    db.update(txn ->
        IntStream.range(0, 200)
            .forEach(i -> expiring.put(txn, data.key(i), VALUE, i % 70 == 50 ? HOUR : SHORT_TTL)));
    awaitExpiry(data.key(0));
    Scan live = expiring.scan(db.snapshot(), data.range());

    assertThat(live.reverse().limit(2).toList())
        .containsExactly(new KeyValue(data.key(190), VALUE), new KeyValue(data.key(120), VALUE));
    Page last = live.keysOnly().page(2, live.page(2, null).next().orElseThrow());
    assertThat(last.entries()).containsExactly(new KeyValue(data.key(190), Bytes.EMPTY));
    assertThat(last.next()).isEmpty();
  }

  @Test
  void aKeyThatWasOverwrittenWithoutADeadlineIsNotSwept() {
    db.update(txn -> expiring.put(txn, key, VALUE, SHORT_TTL));
    awaitExpiry(key);
    db.update(txn -> txn.put(key, VALUE));

    assertThat(expiring.sweep(db)).isZero();

    assertThat(db.snapshot().get(key)).contains(VALUE);
    assertThat(db.snapshot().scan(index.range())).isEmpty();
    assertThatIllegalStateException().isThrownBy(() -> expiring.get(db.snapshot(), key));
    assertThatIllegalArgumentException().isThrownBy(() -> expiring.get(db.raw(), key));
  }

  /**
   * Pins the storage format, which all later releases must be able to read. The deadlines are in
   * 2100 and in 1970.
   */
  @Test
  void valuesAndTheirIndexKeepTheirFormat() {
    Expiring fixed = new Expiring(Subspace.of("i"));
    Bytes live = Bytes.of("k");
    Bytes liveIndex = Bytes.fromHex("026900" + "1a03bb2cc3d800" + "016b00");
    Bytes liveValue = Bytes.fromHex("026578706972657300" + "1a03bb2cc3d800" + "0100ffff6100");
    db.update(txn -> {
      txn.put(live, liveValue);
      txn.put(Bytes.of("l"), Bytes.fromHex("026578706972657300" + "1501" + "0100"));
      txn.put(Bytes.fromHex("026900" + "1501" + "016c00"), Bytes.fromHex("150d"));
    });

    assertThat(fixed.get(db.snapshot(), live)).contains(VALUE);
    assertThat(fixed.expiresAt(db.snapshot(), live))
        .contains(Instant.parse("2100-01-01T00:00:00Z"));
    assertThat(fixed.sweep(db)).isOne();
    db.update(txn -> fixed.renew(txn, live, SHORT_TTL));
    assertThat(db.snapshot().getAll(List.of(live, liveIndex)))
        .isEqualTo(Map.of(live, liveValue, liveIndex, Bytes.fromHex("1516")));
  }
}
