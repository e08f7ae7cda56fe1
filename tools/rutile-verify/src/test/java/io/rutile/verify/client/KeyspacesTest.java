package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.client.RawKv;
import io.rutile.client.RejectedException;
import io.rutile.client.Rutile;
import io.rutile.client.SwapResult;
import io.rutile.client.TransactionOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the application client against an API V2 store. */
@Timeout(180)
class KeyspacesTest {
  private static final Bytes VALUE = Bytes.of("v");

  @TempDir static Path directory;
  private static OneNode cluster;
  private static Rutile db;

  @BeforeAll
  static void start() {
    cluster =
        OneNode.start(directory, Map.of("storage.api-version", "2", "storage.enable-ttl", "true"));
    db = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("DEFAULT"));
  }

  @AfterAll
  static void stop() {
    db.close();
    cluster.close();
  }

  @Test
  void keyspacesAndRawAndTxnKeysAreIsolated() {
    SplittableRandom random = ScanChecks.random();
    db.raw().put(Bytes.of("outside"), VALUE);
    db.update(txn -> txn.put(Bytes.of("outside"), VALUE));
    try (PdHttp pd = new PdHttp(cluster.pd.clientUrl(), null)) {
      pd.post("/pd/api/v2/keyspaces", Map.of("name", "shop"));
    }
    try (Rutile shop = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("shop"))) {
      NavigableMap<Bytes, Bytes> raw = ScanChecks.entries(Bytes.EMPTY, random, 60);
      NavigableMap<Bytes, Bytes> transactional = ScanChecks.entries(Bytes.EMPTY, random, 60);
      shop.raw().putAll(raw);
      shop.update(TransactionOptions.PESSIMISTIC, txn -> transactional.forEach(txn::put));

      ScanChecks.check(shop.raw(), Bytes.EMPTY, raw, random);
      ScanChecks.check(shop.snapshot(shop.timestamp()), Bytes.EMPTY, transactional, random);
      shop.raw().deleteRange(Range.all());
      assertThat(shop.raw().scan(Range.all())).isEmpty();
    }
    assertThat(db.raw().get(Bytes.of("outside"))).contains(VALUE);
  }

  @Test
  void rawKeysHaveTtls() {
    RawKv expiring = db.raw().withTtl(Duration.ofHours(1));
    List<Bytes> keys = Stream.of("put", "batch", "swap").map(Bytes::of).toList();
    expiring.put(keys.get(0), VALUE);
    expiring.putAll(Map.of(keys.get(1), VALUE));
    expiring.compareAndSwap(keys.get(2), Optional.empty(), VALUE);

    for (Bytes key : keys) {
      assertThat(db.raw().ttl(key).orElseThrow().toMinutes()).isBetween(55L, 60L);
    }
    db.raw().put(keys.get(0), VALUE);
    assertThat(db.raw().ttl(keys.get(0))).isEmpty();
  }

  @Test
  void compareAndSwapReturnsThePreviousValue() {
    RawKv raw = db.raw().atomic();
    Bytes key = Bytes.of("owner");
    raw.put(key, Bytes.EMPTY);

    assertThat(raw.compareAndSwap(key, Optional.empty(), VALUE))
        .isEqualTo(new SwapResult(false, Optional.of(Bytes.EMPTY)));
    assertThat(raw.compareAndSwapAsync(key, Optional.of(Bytes.EMPTY), VALUE).join().swapped())
        .isTrue();
    assertThat(raw.getAsync(key).join()).contains(VALUE);
  }

  @Test
  void errorsMentionTheMissingKeyspace() {
    assertThatThrownBy(() -> cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("shpo")))
        .isInstanceOf(RejectedException.class)
        .hasMessageContaining("\"shpo\"");
    try (Rutile noKeyspace = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS)) {
      assertThatThrownBy(() -> noKeyspace.raw().put(VALUE, VALUE))
          .isInstanceOf(RejectedException.class)
          .hasMessageContaining("keyspace");
      assertThatThrownBy(() -> noKeyspace.update(txn -> txn.put(VALUE, VALUE)))
          .hasMessageContaining("connect with a keyspace");
      assertThatThrownBy(noKeyspace.snapshot().scan(Range.all())::toList)
          .hasMessageContaining("connect with a keyspace");
    }
  }
}
