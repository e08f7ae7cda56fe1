package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.KeyReader;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests reads whose response would exceed the store's size limit or, with fewer entries, the
 * client's limit.
 */
@Timeout(300)
class LargeValuesTest {
  private static final Bytes LARGE = Bytes.of(new byte[100_000]);
  private static final int SMALL_ROWS = 700;
  private static final int LARGE_ROWS = 300;

  @TempDir static Path directory;
  private static OneNode cluster;
  private static Rutile db;

  /** The large values lie between small ones, so that scans in both directions run into them. */
  private static final NavigableMap<Bytes, Bytes> rows = new TreeMap<>();

  @BeforeAll
  static void start() {
    Map<String, String> settings =
        Map.of(
            "storage.api-version", "2",
            "storage.enable-ttl", "true",
            "server.grpc-memory-pool-quota", "24MB");
    cluster = OneNode.start(directory, settings);
    db = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("DEFAULT"));
    for (int i = 0; i < 2 * SMALL_ROWS + LARGE_ROWS; i++) {
      boolean large = i >= SMALL_ROWS && i < SMALL_ROWS + LARGE_ROWS;
      rows.put(Bytes.ofLong(i), large ? LARGE : Bytes.ofLong(i));
    }
    for (long i = 0; i < rows.size(); i += 50) {
      Map<Bytes, Bytes> batch = rows.subMap(Bytes.ofLong(i), Bytes.ofLong(i + 50));
      db.raw().putAll(batch);
      db.update(txn -> batch.forEach(txn::put));
    }
  }

  @AfterAll
  static void stop() {
    db.close();
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void scansAndBatchGetsReturnEverything(boolean raw) {
    KeyReader reader = raw ? db.raw() : db.snapshot();

    assertThat(reader.scan(Range.all()).stream().map(KeyValue::key).toList())
        .isEqualTo(List.copyOf(rows.keySet()));
    assertThat(reader.scan(Range.all()).reverse().stream().map(KeyValue::key).toList())
        .isEqualTo(List.copyOf(rows.descendingKeySet()));
    assertThat(reader.getAll(rows.keySet()).equals(rows)).isTrue();
  }

  @Test
  void serializableTransactionValidatesLargeReads() {
    Bytes first = rows.firstKey();
    int read =
        db.run(
            TransactionOptions.SERIALIZABLE,
            txn -> {
              txn.put(first, first);
              return txn.getAll(rows.keySet()).size();
            });

    assertThat(read).isEqualTo(rows.size());
  }

  /** With 200 large values, the client rejects the response after the store has locked the keys. */
  @ParameterizedTest
  @ValueSource(ints = {200, LARGE_ROWS})
  void pessimisticTransactionLocksLargeValues(int count) {
    Map<Bytes, Bytes> large =
        rows.subMap(Bytes.ofLong(SMALL_ROWS), Bytes.ofLong(SMALL_ROWS + count));
    try (Transaction txn = db.begin(TransactionOptions.PESSIMISTIC)) {
      assertThat(txn.getAll(large.keySet()).equals(large)).isTrue();
      assertThat(txn.commit()).isPositive();
    }
  }
}
