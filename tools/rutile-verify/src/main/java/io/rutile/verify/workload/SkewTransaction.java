package io.rutile.verify.workload;

import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Scan;
import io.rutile.client.Transaction;
import io.rutile.verify.check.DependencyChecker;
import io.rutile.verify.check.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * One random transaction of {@link SkewWorkload}, and the record of what it saw and wrote. Owned by
 * the client that runs it, and then by the checker.
 */
final class SkewTransaction {
  private final Transaction txn;
  private final List<String> keys;
  private final boolean pessimistic;
  private final long beginNanos;
  private final Map<String, Optional<String>> snapshotReads = new HashMap<>();
  private final Map<String, Optional<String>> lockedReads = new HashMap<>();

  /** Keys that a keys-only scan has found. */
  private final Set<String> scannedKeys = new HashSet<>();

  private final Map<String, Optional<String>> writes = new HashMap<>();
  private long commitTs;
  private long endNanos = Operation.OPEN;

  SkewTransaction(Transaction txn, List<String> keys, boolean pessimistic, long beginNanos) {
    this.txn = txn;
    this.keys = keys;
    this.pessimistic = pessimistic;
    this.beginNanos = beginNanos;
  }

  long startTs() {
    return txn.startTimestamp();
  }

  /**
   * A key that sorts after all the workload's keys, and exists if and only if the transaction has
   * committed a write.
   */
  Bytes commitMarker() {
    return Bytes.of(keys.getLast() + "/" + startTs());
  }

  void read(RandomGenerator random) {
    String key = randomKey(random);
    Map<String, Optional<String>> reads = pessimistic ? lockedReads : snapshotReads;
    switch (random.nextInt(8)) {
      case 0 -> recordRead(reads, key, txn.get(Bytes.of(key)));
      case 1 -> recordRead(reads, key, txn.getAsync(Bytes.of(key)).join());
      case 2 -> recordRead(lockedReads, key, txn.getForUpdate(Bytes.of(key)));
      case 3 -> {
        List<Bytes> twoKeys = List.of(Bytes.of(key), Bytes.of(randomKey(random)));
        Map<Bytes, Bytes> found =
            random.nextBoolean() ? txn.getAll(twoKeys) : txn.getAllAsync(twoKeys).join();
        twoKeys.forEach(requested ->
            recordRead(reads, requested.toUtf8(), Optional.ofNullable(found.get(requested))));
      }
      default -> scan(random);
    }
  }

  void readAll() {
    keys.forEach(key -> recordRead(snapshotReads, key, txn.get(Bytes.of(key))));
  }

  private void scan(RandomGenerator random) {
    int from = random.nextInt(keys.size());
    List<String> range = keys.subList(from, Math.min(keys.size(), from + 1 + random.nextInt(6)));
    boolean reverse = random.nextBoolean();
    boolean keysOnly = random.nextInt(4) == 0;
    int limit = 1 + random.nextInt(4);
    Scan scan = txn.scan(Range.of(Bytes.of(range.getFirst()), Bytes.of(range.getLast() + "\0")));
    scan = reverse ? scan.reverse() : scan;
    scan = keysOnly ? scan.keysOnly() : scan;
    List<KeyValue> entries = new ArrayList<>();
    switch (random.nextInt(4)) {
      case 0 -> entries.addAll(scan.limit(limit).toList());
      case 1 -> entries.addAll(scan.limit(limit).toListAsync().join());
      case 2 -> scan.limit(limit).forEachAsync(entries::add).join();
      default -> scan.stream().limit(limit).forEach(entries::add);
    }
    Map<String, Bytes> found =
        entries.stream().collect(Collectors.toMap(e -> e.key().toUtf8(), KeyValue::value));
    for (String key : reverse ? range.reversed() : range) {
      if (!keysOnly || !found.containsKey(key)) {
        recordRead(snapshotReads, key, Optional.ofNullable(found.get(key)));
      } else if (!writes.containsKey(key)) {
        scannedKeys.add(key);
      }
      if (entries.size() == limit && key.equals(entries.getLast().key().toUtf8())) {
        return;
      }
    }
  }

  private void recordRead(Map<String, Optional<String>> reads, String key, Optional<Bytes> value) {
    if (!writes.containsKey(key)) {
      reads.put(key, value.map(Bytes::toUtf8));
    }
  }

  void write(RandomGenerator random) {
    String key = randomKey(random);
    if (random.nextInt(5) < 2) {
      txn.delete(Bytes.of(key));
      writes.put(key, Optional.empty());
    } else {
      String value = Long.toString(startTs());
      txn.put(Bytes.of(key), Bytes.of(value));
      writes.put(key, Optional.of(value));
    }
    txn.put(commitMarker(), Bytes.EMPTY);
  }

  private String randomKey(RandomGenerator random) {
    return keys.get(random.nextInt(keys.size()));
  }

  void onAcknowledged(long timestamp) {
    commitTs = timestamp;
    endNanos = System.nanoTime();
  }

  void onFoundCommitted(long timestamp) {
    commitTs = timestamp;
  }

  DependencyChecker.Node toNode() {
    List<DependencyChecker.Read> reads = new ArrayList<>();
    snapshotReads.forEach(
        (key, value) -> reads.add(new DependencyChecker.Read(key, startTs(), value.isPresent())));
    scannedKeys.forEach(key -> reads.add(new DependencyChecker.Read(key, startTs(), true)));
    lockedReads.forEach((key, value) ->
        reads.add(new DependencyChecker.Read(key, commitTs - 1, value.isPresent())));
    return new DependencyChecker.Node(commitTs == 0 ? startTs() : commitTs, reads, writes.keySet());
  }

  /**
   * Converts the transaction for the replay checker. Its locked reads count as a second snapshot,
   * taken just before its commit.
   *
   * @param guardReads whether to require that nothing it has read changes before it commits
   */
  List<io.rutile.verify.check.Transaction> toReplay(boolean guardReads) {
    Map<String, Long> guards = new HashMap<>();
    if (guardReads) {
      snapshotReads.keySet().forEach(key -> guards.put(key, startTs()));
      scannedKeys.forEach(key -> guards.put(key, startTs()));
    }
    return List.of(
        new io.rutile.verify.check.Transaction(
            startTs(), commitTs, snapshotReads, writes, guards, beginNanos, endNanos),
        new io.rutile.verify.check.Transaction(
            Math.max(0, commitTs - 1), 0, lockedReads, Map.of(), Long.MIN_VALUE, Long.MIN_VALUE));
  }
}
