package io.rutile.engine.rowcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.BytesHash;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.batch.WriteTracker;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A cached row is returned only until a write affects it. */
class RowCacheTest {
  private Runnable duringWrites = () -> {};
  private final KvEngine engine =
      IndexedEngine.wrap(
          withWriteHook(new MemoryKvEngine()),
          IndexOptions.defaults(1 << 20).withEnabled(true, true, true, false));
  private final RowCache rows = (RowCache) engine.cachedRows();

  @AfterEach
  void close() {
    engine.close();
  }

  /** Wraps the engine to run {@link #duringWrites} just before and just after each write. */
  private KvEngine withWriteHook(KvEngine inner) {
    return (KvEngine)
        Proxy.newProxyInstance(
            KvEngine.class.getClassLoader(),
            new Class<?>[] {KvEngine.class},
            (self, method, arguments) -> {
              if (!method.getName().equals("write")) {
                return method.invoke(inner, arguments);
              }
              duringWrites.run();
              Object result = method.invoke(inner, arguments);
              duringWrites.run();
              return result;
            });
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[] version(String key, long timestamp) {
    return ByteBuffer.allocate(key.length() + 8).put(bytes(key)).putLong(~timestamp).array();
  }

  private void put(Cf cf, byte[] key, String value) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(cf, KeyCodec.dataKey(key), bytes(value));
      engine.write(batch, false);
    }
  }

  /** Offers the row twice, because the cache may not admit it the first time. */
  private static void offerTwice(EngineSnapshot snapshot, Cf cf, String key, CachedRow row) {
    snapshot.offerToRowCache(cf, bytes(key), row);
    snapshot.offerToRowCache(cf, bytes(key), row);
  }

  private void cacheRow(Cf cf, String key, String value) {
    try (EngineSnapshot snapshot = engine.snapshot()) {
      offerTwice(snapshot, cf, key, new CachedRow(0, bytes(value)));
    }
  }

  private @Nullable String cachedValue(Cf cf, String key) {
    CachedRow row = rows.find(cf, bytes(key));
    return row == null ? null : new String(row.value(), StandardCharsets.US_ASCII);
  }

  @Test
  void putUpdatesOnlyARowThatIsCached() {
    put(Cf.DEFAULT, bytes("k"), "1");
    cacheRow(Cf.DEFAULT, "k", "1");
    assertThat(cachedValue(Cf.DEFAULT, "k")).isEqualTo("1");
    assertThat(cachedValue(Cf.WRITE, "k")).isNull();
    put(Cf.DEFAULT, bytes("other"), "x");
    assertThat(cachedValue(Cf.DEFAULT, "other")).isNull();
    assertThat(cachedValue(Cf.DEFAULT, "k")).isEqualTo("1");
    put(Cf.DEFAULT, bytes("k"), "2");
    assertThat(cachedValue(Cf.DEFAULT, "k")).isEqualTo("2");
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.delete(Cf.DEFAULT, KeyCodec.dataKey(bytes("k")));
      engine.write(batch, true);
    }
    assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();
  }

  private static EncodedBatch putBatch(String key, String value) {
    EncodedBatch batch = new EncodedBatch();
    batch.put(Cf.DEFAULT, KeyCodec.dataKey(bytes(key)), bytes(value));
    return batch;
  }

  @Test
  void putIsNotCachedIfItFailsOrIsLargeOrItsBatchOverwritesIt() {
    cacheRow(Cf.DEFAULT, "k", "1");
    rows.beginWrite(putBatch("k", "2")).end(false);
    assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();

    cacheRow(Cf.DEFAULT, "k", "1");
    put(Cf.DEFAULT, bytes("k"), "v".repeat(8 << 10));
    assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();

    cacheRow(Cf.DEFAULT, "k", "1");
    EncodedBatch putThenDelete = putBatch("k", "2");
    putThenDelete.delete(Cf.DEFAULT, KeyCodec.dataKey(bytes("k")));
    engine.write(putThenDelete, false);
    assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void putIsNotCachedIfAnotherChangeOverlapsIt(boolean ingest, boolean putEndsFirst) {
    cacheRow(Cf.DEFAULT, "k", "1");
    WriteTracker.Pending put = rows.beginWrite(putBatch("k", "2"));
    WriteTracker.Pending other =
        ingest
            ? rows.beginFileChange(Cf.DEFAULT, KeyRange.ALL)
            : rows.beginWrite(putBatch("k", "3"));

    for (WriteTracker.Pending change : putEndsFirst ? List.of(put, other) : List.of(other, put)) {
      change.end(true);
      assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();
    }
  }

  @Test
  void putsAllocateNoPages() {
    for (int i = 0; i < 100; i++) {
      cacheRow(Cf.DEFAULT, "key" + i, "1");
    }
    for (int i = 0; i < 100; i++) {
      put(Cf.DEFAULT, bytes("key" + i), "v".repeat(1000));
    }
    assertThat(rows.sizeBytes()).isEqualTo(RowPage.BYTES);
    assertThat(cachedValue(Cf.DEFAULT, "key99")).isNull();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void shardKeepsUsingExistingPagesAfterOutOfMemory(int pages) {
    AtomicInteger allocations = new AtomicInteger();
    RowShard shard =
        new RowShard(
            new WriteMarks(),
            1 << 20,
            () -> {
              if (allocations.incrementAndGet() > pages) {
                throw new OutOfMemoryError("Cannot reserve direct buffer memory");
              }
              return new RowPage();
            });
    CachedRow row = new CachedRow(0, new byte[1000]);
    for (int i = 0; i <= 200; i++) {
      byte[] key = bytes("key" + i);
      shard.offer(0, /* byWriter= */ false, BytesHash.of(key), Cf.DEFAULT, key, row);
    }

    byte[] last = bytes("key200");
    assertThat(shard.find(BytesHash.of(last), Cf.DEFAULT, last) != null).isEqualTo(pages > 0);
    assertThat(allocations).hasValue(pages + 1);
  }

  @Test
  void aLockOrANewVersionInvalidatesATransactionalRow() {
    cacheRow(Cf.WRITE, "k", "1");
    put(Cf.LOCK, bytes("k"), "lock");
    assertThat(cachedValue(Cf.WRITE, "k")).isNull();
    cacheRow(Cf.WRITE, "k", "1");
    put(Cf.WRITE, version("k", 7), "record");
    assertThat(cachedValue(Cf.WRITE, "k")).isNull();
    cacheRow(Cf.WRITE, "k", "1");
    put(Cf.WRITE, version("l", 7), "record");
    put(Cf.RAFT, bytes("k"), "state");
    assertThat(cachedValue(Cf.WRITE, "k")).isEqualTo("1");
  }

  @Test
  void rangeDeletionInvalidatesCachedRows() {
    cacheRow(Cf.DEFAULT, "a", "1");
    cacheRow(Cf.DEFAULT, "z", "1");
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.deleteRange(Cf.DEFAULT, KeyCodec.dataKey(bytes("a")), KeyCodec.dataKey(bytes("b")));
      engine.write(batch, false);
    }
    assertThat(cachedValue(Cf.DEFAULT, "a")).isNull();
    assertThat(cachedValue(Cf.DEFAULT, "z")).isEqualTo("1");
    engine.deleteFilesInRange(Cf.DEFAULT, KeyCodec.dataKey(bytes("z")), new byte[0]);
    assertThat(cachedValue(Cf.DEFAULT, "z")).isNull();
  }

  @Test
  void aStaleRowFromAnOlderSnapshotIsNotCached() {
    try (EngineSnapshot old = engine.snapshot()) {
      put(Cf.DEFAULT, bytes("k"), "2");
      offerTwice(old, Cf.DEFAULT, "k", new CachedRow(0, bytes("1")));
      assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();
      offerTwice(old, Cf.DEFAULT, "untouched", new CachedRow(0, bytes("1")));
      assertThat(cachedValue(Cf.DEFAULT, "untouched")).isEqualTo("1");
    }
  }

  @Test
  void aRowWithAWriteInFlightIsNeitherReturnedNorCached() {
    cacheRow(Cf.DEFAULT, "k", "1");
    WriteMarks marks = rows.marks();
    byte[] key = bytes("k");
    long hash = BytesHash.of(key, 0, key.length);
    rows.beginRow(hash);
    assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();
    cacheRow(Cf.DEFAULT, "k", "1");
    assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();
    marks.end(hash, marks.tick());
    cacheRow(Cf.DEFAULT, "k", "1");
    assertThat(cachedValue(Cf.DEFAULT, "k")).isEqualTo("1");
  }

  @Test
  void rowReadDuringAWriteIsNotCached() {
    put(Cf.DEFAULT, bytes("k"), "1");
    cacheRow(Cf.DEFAULT, "k", "1");
    List<EngineSnapshot> snapshots = new ArrayList<>();
    duringWrites =
        () -> {
          assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();
          EngineSnapshot snapshot = engine.snapshot();
          snapshots.add(snapshot);
          offerTwice(snapshot, Cf.DEFAULT, "k", new CachedRow(0, bytes("during")));
          assertThat(cachedValue(Cf.DEFAULT, "k")).isNull();
        };
    put(Cf.DEFAULT, bytes("k"), "2");
    duringWrites = () -> {};
    assertThat(snapshots).hasSize(2);
    for (EngineSnapshot snapshot : snapshots) {
      // A snapshot taken while the write was in flight may miss it.
      offerTwice(snapshot, Cf.DEFAULT, "k", new CachedRow(0, bytes("late")));
      assertThat(cachedValue(Cf.DEFAULT, "k")).isEqualTo("2");
      snapshot.close();
    }
  }

  @Test
  void invalidatedRowsAreReclaimedWithoutEvictingOthers() {
    cacheRow(Cf.DEFAULT, "still", "1");
    for (int i = 0; i < 20_000; i++) {
      cacheRow(Cf.DEFAULT, "key" + i, "v".repeat(100));
      put(Cf.DEFAULT, bytes("key" + i), "w");
      EncodedBatch deletion = new EncodedBatch();
      deletion.delete(Cf.DEFAULT, KeyCodec.dataKey(bytes("key" + i)));
      engine.write(deletion, false);
    }
    assertThat(rows.sizeBytes()).isEqualTo(RowPage.BYTES);
    assertThat(cachedValue(Cf.DEFAULT, "still")).isEqualTo("1");
  }

  @Test
  void sweptPagesKeepEachRowUnderItsKey() {
    SplittableRandom random = new SplittableRandom(2);
    String[] values = new String[1000];
    int hits = 0;
    for (int i = 0; i < 30_000; i++) {
      int key = random.nextInt(values.length);
      String cached = cachedValue(Cf.DEFAULT, "key" + key);
      if (cached != null) {
        assertThat(cached).isEqualTo(values[key]);
        hits++;
      }
      if (cached == null || random.nextInt(4) == 0) {
        values[key] = (i + ",").repeat(random.nextInt(600));
        put(Cf.DEFAULT, bytes("key" + key), values[key]);
        cacheRow(Cf.DEFAULT, "key" + key, values[key]);
      }
    }
    assertThat(hits).isGreaterThan(10_000);
  }

  @Test
  void memoryIsBounded() {
    String value = "v".repeat(1000);
    for (int i = 0; i < 20_000; i++) {
      cacheRow(Cf.DEFAULT, "key" + i, value);
    }
    assertThat(rows.sizeBytes()).isBetween(1L << 18, (1L << 20) + (1 << 14));
    cacheRow(Cf.DEFAULT, "large", "v".repeat(8 << 10));
    assertThat(cachedValue(Cf.DEFAULT, "large")).isNull();
  }

  @Test
  void aWorkingSetThatFitsIsAlmostFullyCached() {
    RowCache large = new RowCache(64 << 20);
    int keys = 150_000;
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 12 * keys; i++) {
      byte[] key = bytes("key" + random.nextInt(keys));
      large.offer(large.marks().now(), Cf.DEFAULT, key, new CachedRow(0, bytes("v")));
    }
    int found = 0;
    for (int i = 0; i < keys; i++) {
      found += large.find(Cf.DEFAULT, bytes("key" + i)) == null ? 0 : 1;
    }
    assertThat(found).isGreaterThan(keys * 9 / 10);
  }

  @Test
  void evictionSparesRecentlyReadRows() {
    cacheRow(Cf.DEFAULT, "hot", "1");
    for (int i = 0; i < 20_000; i++) {
      cacheRow(Cf.DEFAULT, "cold" + i, "v".repeat(200));
      assertThat(cachedValue(Cf.DEFAULT, "hot")).isEqualTo("1");
    }
  }

  /**
   * Writers increment their own keys; readers try the cache, then the engine. No read may return
   * less than an acknowledged write or an earlier read.
   */
  @Test
  void readsAreMonotonic() throws InterruptedException {
    int writers = 2;
    int keys = 4;
    AtomicBoolean done = new AtomicBoolean();
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    long[][] acknowledged = new long[writers][keys];
    List<Thread> threads = new ArrayList<>();
    for (int w = 0; w < writers; w++) {
      int writer = w;
      threads.add(
          Thread.ofPlatform()
              .start(() ->
                  runRecordingFailure(
                      failure, () -> runWriter(writer, acknowledged[writer], done))));
    }
    for (int r = 0; r < 2; r++) {
      int seed = r;
      threads.add(
          Thread.ofPlatform()
              .start(() ->
                  runRecordingFailure(
                      failure, () -> runReader(seed, acknowledged, failure, done))));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(failure.get()).isNull();
  }

  private static void runRecordingFailure(
      AtomicReference<@Nullable Throwable> failure, Runnable body) {
    try {
      body.run();
    } catch (RuntimeException | AssertionError e) {
      failure.compareAndSet(null, e);
    }
  }

  private void runWriter(int writer, long[] acknowledged, AtomicBoolean done) {
    for (long value = 1; value <= 20_000; value++) {
      int key = (int) (value % acknowledged.length);
      put(Cf.DEFAULT, bytes("w" + writer + "-" + key), Long.toString(value));
      synchronized (acknowledged) {
        acknowledged[key] = value;
      }
    }
    done.set(true);
  }

  private void runReader(
      int seed,
      long[][] acknowledged,
      AtomicReference<@Nullable Throwable> failure,
      AtomicBoolean done) {
    SplittableRandom random = new SplittableRandom(seed);
    while (!done.get() && failure.get() == null) {
      int writer = random.nextInt(acknowledged.length);
      int key = random.nextInt(acknowledged[writer].length);
      String name = "w" + writer + "-" + key;
      long minValue;
      synchronized (acknowledged[writer]) {
        minValue = acknowledged[writer][key];
      }
      long seen = read(name);
      assertThat(seen).as("%s, seed %s", name, seed).isGreaterThanOrEqualTo(minValue);
      synchronized (acknowledged[writer]) {
        // Later reads must see at least this value.
        acknowledged[writer][key] = Math.max(acknowledged[writer][key], seen);
      }
    }
  }

  private long read(String name) {
    String cached = cachedValue(Cf.DEFAULT, name);
    if (cached != null) {
      return Long.parseLong(cached);
    }
    try (EngineSnapshot snapshot = engine.snapshot()) {
      byte[] value = snapshot.get(Cf.DEFAULT, KeyCodec.dataKey(bytes(name)));
      if (value == null) {
        return 0;
      }
      offerTwice(snapshot, Cf.DEFAULT, name, new CachedRow(0, value));
      return Long.parseLong(new String(value, StandardCharsets.US_ASCII));
    }
  }

  @Seeds(20)
  void ingestInvalidatesOnlyRowsInItsRange(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> keys = List.of("a", "b", "c", "d", "e", "f", "g", "h", "i");
    for (int round = 0; round < 10; round++) {
      keys.forEach(key -> cacheRow(Cf.WRITE, key, "old"));
      List<String> remaining = new ArrayList<>(keys);
      for (int change = 0; change < 3; change++) {
        int from = random.nextInt(keys.size() - 3);
        int to = from + 1 + random.nextInt(3);
        String first = keys.get(from);
        KeyRange range =
            new KeyRange(
                KeyCodec.dataKey(random.nextBoolean() ? bytes(first) : version(first, 5)),
                KeyCodec.dataKey(bytes(keys.get(to))));
        try (EngineSnapshot before = engine.snapshot()) {
          engine.ingest(Cf.WRITE, range, List.of(), false);
          if (random.nextBoolean()) {
            engine.maintain();
          }
          offerTwice(before, Cf.WRITE, first, new CachedRow(0, bytes("old")));
        }
        remaining.removeAll(keys.subList(from, to));
        assertThat(keys)
            .filteredOn(key -> rows.find(Cf.WRITE, bytes(key)) != null)
            .isEqualTo(remaining);
      }
      engine.maintain();
    }
  }
}
