package io.rutile.verify.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.KeyReader;
import io.rutile.client.KeyValue;
import io.rutile.client.Page;
import io.rutile.client.Range;
import io.rutile.client.Scan;
import io.rutile.client.Transaction;
import io.rutile.verify.check.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;

/**
 * Runs random operations on one transaction or snapshot, and records what the application learned
 * from them. Reads of its own writes and repeated reads are checked at once; {@link TxnHistory}
 * checks the rest. Operations start one after another, but reads may complete concurrently.
 */
final class RecordedTxn {
  static final String PREFIX = "txn/";
  static final List<String> KEYS =
      IntStream.range(0, 16).mapToObj(i -> PREFIX + (char) ('a' + i)).toList();

  enum Outcome {
    COMMITTED,
    UNDETERMINED,
    NOT_COMMITTED
  }

  final long startTs;
  final long beginNanos;
  final Map<String, Optional<String>> snapshotReads = new TreeMap<>();

  /**
   * The values that the keys held just before the commit, as observed by locking reads and inserts.
   */
  final Map<String, Optional<String>> latestReads = new TreeMap<>();

  final Map<String, Optional<String>> writes = new TreeMap<>();
  volatile Outcome outcome = Outcome.NOT_COMMITTED;

  /** The commit_ts, or 0 if it was not reported to the application. */
  long commitTs;

  long endNanos = Operation.OPEN;

  /** Whether an insert hit a value that the transaction itself wrote or locked. */
  boolean mustNotCommit;

  private final Set<String> writtenWithoutLock = new HashSet<>();
  private final Set<String> locked = new HashSet<>();
  private final List<String> log = new ArrayList<>();
  private final Random random;
  private final boolean pessimistic;
  private final boolean mayBlock;
  private boolean scanned;
  private String lastKey;

  RecordedTxn(long startTs, long beginNanos, boolean pessimistic, boolean mayBlock, long seed) {
    this.startTs = startTs;
    this.beginNanos = beginNanos;
    this.pessimistic = pessimistic;
    this.mayBlock = mayBlock;
    this.random = new Random(seed);
    this.lastKey = KEYS.get(random.nextInt(KEYS.size()));
  }

  /** The start ts of the transaction that wrote a value. */
  static long writerOf(String value) {
    return Long.parseLong(value.substring(0, value.indexOf('/')));
  }

  /** Whether a concurrent commit of this written key must fail the transaction. */
  synchronized boolean checksConflictsFromStartTs(String key) {
    return snapshotReads.containsKey(key)
        || (writtenWithoutLock.contains(key) && (!pessimistic || scanned));
  }

  /**
   * Runs a few operations. A transaction that writes always includes a put, whose value identifies
   * its commit.
   */
  CompletableFuture<Void> run(Transaction txn) {
    CompletableFuture<Void> chain = completedFuture(null);
    for (int steps = 1 + random.nextInt(6); steps > 0; steps--) {
      chain = chain.thenCompose(_ -> step(txn));
      if (mayBlock) {
        chain.join(); // Keeps the next step, which may block, off the client's executor.
      }
    }
    return chain.thenRun(() -> {
      if (!writes.isEmpty() && writes.values().stream().allMatch(Optional::isEmpty)) {
        put(txn, nextKey());
      }
    });
  }

  private CompletableFuture<Void> step(Transaction txn) {
    switch (random.nextInt(16)) {
      case 0, 1, 2, 3 -> put(txn, nextKey());
      case 4, 5 -> delete(txn, nextKey());
      case 6 -> insert(txn, nextKey());
      case 7, 8, 9 -> {
        return lock(txn, nextKey());
      }
      case 10 -> {
        return CompletableFuture.allOf(read(txn), lock(txn, nextKey()));
      }
      default -> {
        return read(txn);
      }
    }
    return completedFuture(null);
  }

  /**
   * Often returns the previous key, because the interesting sequences of operations are those on
   * one key.
   */
  private String nextKey() {
    if (random.nextBoolean()) {
      lastKey = KEYS.get(random.nextInt(KEYS.size()));
    }
    return lastKey;
  }

  private void put(Transaction txn, String key) {
    txn.put(Bytes.of(key), Bytes.of(write("put", key, Optional.of(nextValue())).orElseThrow()));
  }

  private void delete(Transaction txn, String key) {
    write("delete", key, Optional.empty());
    txn.delete(Bytes.of(key));
  }

  private synchronized void insert(Transaction txn, String key) {
    Optional<String> ownWrite = writes.get(key);
    Optional<String> before =
        ownWrite != null ? ownWrite : latestReads.putIfAbsent(key, Optional.empty());
    mustNotCommit |= before != null && before.isPresent();
    txn.insert(
        Bytes.of(key), Bytes.of(write("insert", key, Optional.of(nextValue())).orElseThrow()));
  }

  /** Some values are too long to be stored in their write record. */
  private String nextValue() {
    return startTs + "/" + log.size() + (random.nextInt(8) == 0 ? ".".repeat(256) : "");
  }

  private synchronized Optional<String> write(String name, String key, Optional<String> value) {
    log.add(name + " " + key);
    if (!locked.contains(key)) {
      writtenWithoutLock.add(key);
    }
    writes.put(key, value);
    return value;
  }

  private CompletableFuture<Void> lock(Transaction txn, String key) {
    Map<String, Optional<String>> ownWrites = beginRead("lock " + key);
    return runBlockingOrAsync(
            () -> txn.getForUpdate(Bytes.of(key)), () -> txn.getForUpdateAsync(Bytes.of(key)))
        .thenAccept(value -> observe(key, value, ownWrites, true));
  }

  CompletableFuture<Void> read(KeyReader reader) {
    return switch (random.nextInt(4)) {
      case 0 -> getAll(reader, List.of(nextKey(), nextKey(), nextKey()));
      case 1 -> scan(reader);
      default -> get(reader, nextKey());
    };
  }

  private CompletableFuture<Void> get(KeyReader reader, String key) {
    Map<String, Optional<String>> ownWrites = beginRead("get " + key);
    return runBlockingOrAsync(() -> reader.get(Bytes.of(key)), () -> reader.getAsync(Bytes.of(key)))
        .thenAccept(
            value -> observe(key, value, ownWrites, pessimistic && !ownWrites.containsKey(key)));
  }

  CompletableFuture<Void> getAll(KeyReader reader, List<String> keys) {
    Map<String, Optional<String>> ownWrites = beginRead("getAll " + keys);
    List<Bytes> requestedKeys = keys.stream().map(Bytes::of).toList();
    return runBlockingOrAsync(
            () -> reader.getAll(requestedKeys), () -> reader.getAllAsync(requestedKeys))
        .thenAccept(found -> {
          assertThat(requestedKeys).containsAll(found.keySet());
          for (String key : keys) {
            Optional<Bytes> value = Optional.ofNullable(found.get(Bytes.of(key)));
            observe(key, value, ownWrites, pessimistic && !ownWrites.containsKey(key));
          }
        });
  }

  private CompletableFuture<Void> scan(KeyReader reader) {
    int from = random.nextInt(KEYS.size());
    List<String> keys = KEYS.subList(from, random.nextInt(from, KEYS.size()) + 1);
    boolean reverse = random.nextBoolean();
    int limit = random.nextBoolean() ? Integer.MAX_VALUE : 1 + random.nextInt(3);
    Scan forward = reader.scan(Range.of(Bytes.of(keys.getFirst()), Bytes.of(keys.getLast() + "0")));
    Scan unlimited = reverse ? forward.reverse() : forward;
    Scan scan = unlimited.limit(limit);
    List<String> orderedKeys = reverse ? keys.reversed() : keys;
    Map<String, Optional<String>> ownWrites = beginRead("scan " + orderedKeys + " limit " + limit);
    scanned = true;
    boolean useForEach = random.nextBoolean();
    List<KeyValue> streamed = new ArrayList<>();
    CompletableFuture<List<KeyValue>> entries =
        random.nextInt(4) == 0
            ? runBlockingOrAsync(
                    () -> unlimited.page(limit, null), () -> unlimited.pageAsync(limit, null))
                .thenApply(Page::entries)
            : runBlockingOrAsync(
                () -> collect(scan),
                () ->
                    useForEach
                        ? scan.forEachAsync(streamed::add).thenApply(_ -> streamed)
                        : scan.toListAsync());
    return entries.thenAccept(found -> {
      int next = 0;
      for (int i = 0; i < orderedKeys.size() && next < limit; i++) {
        boolean exists =
            next < found.size() && found.get(next).key().equals(Bytes.of(orderedKeys.get(i)));
        observe(
            orderedKeys.get(i),
            exists ? Optional.of(found.get(next++).value()) : Optional.empty(),
            ownWrites,
            false);
      }
      assertThat(found).as("%s", this).hasSize(next);
    });
  }

  private List<KeyValue> collect(Scan scan) {
    return switch (random.nextInt(4)) {
      case 0 -> scan.toList();
      case 1 -> scan.stream().toList();
      case 2 -> StreamSupport.stream(scan.spliterator(), false).toList();
      default -> {
        List<KeyValue> all = new ArrayList<>();
        scan.iterator().forEachRemaining(all::add);
        yield all;
      }
    };
  }

  private <T> CompletableFuture<T> runBlockingOrAsync(
      Supplier<T> blocking, Supplier<CompletableFuture<T>> async) {
    return mayBlock && random.nextBoolean() ? completedFuture(blocking.get()) : async.get();
  }

  /** Logs a read, and returns the writes that it must see. */
  private synchronized Map<String, Optional<String>> beginRead(String read) {
    log.add(read);
    return new HashMap<>(writes);
  }

  private synchronized void observe(
      String key, Optional<Bytes> found, Map<String, Optional<String>> ownWrites, boolean locking) {
    Optional<String> value = found.map(Bytes::toString);
    if (locking) {
      locked.add(key);
    }
    Optional<String> expected =
        ownWrites.containsKey(key)
            ? ownWrites.get(key)
            : (locking ? latestReads : snapshotReads).computeIfAbsent(key, _ -> value);
    assertThat(value).as("%s in %s", key, this).isEqualTo(expected);
  }

  @Override
  public synchronized String toString() {
    return (pessimistic ? "pessimistic " : "optimistic ") + startTs + " " + outcome + " " + log;
  }
}
