package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.client.Bytes;
import io.rutile.client.Change;
import io.rutile.client.KeyExistsException;
import io.rutile.client.Rutile;
import io.rutile.client.Snapshot;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UnavailableException;
import io.rutile.client.Watch;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.verify.workload.CommitMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * A workload on a table whose rows accumulate hundreds of versions, Lock records and Rollback
 * records. Each transaction that updates the table is one generation. GC may collect the older half
 * of the history. Every way to read the table must agree with the model, now and at earlier
 * timestamps. Owned by: one client thread, then the verifier.
 */
final class AgedRows implements Workload {
  /** What each generation does to a row. Adjacent rows have different fates. */
  private enum Fate {
    OVERWRITTEN,
    LOCKED,
    ROLLED_BACK,
    UNTOUCHED,
    FLAPPING,
    ABSENT_AND_LOCKED
  }

  /** Record keys of a TiDB table, whose ID and handles happen to be text. */
  private static final Bytes TABLE = Bytes.of("t" + "aged-tbl" + "_r");

  static final List<Bytes> KEYS =
      IntStream.range(100, 148).mapToObj(row -> TABLE.concat(Bytes.of("row-0" + row))).toList();

  private static final int PRELOADED_GENERATIONS = 30;
  private static final int MIN_GENERATIONS = 200;
  private static final int BURST = 10;
  private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(30);

  private record Generation(long commitTs, Map<Bytes, Bytes> rows) {}

  private final Testbed bed;
  private final Rutile db;
  private final AdjacentKeys table;
  private final SplittableRandom random;
  private final List<Generation> history = new ArrayList<>();
  private final AtomicLong checks = new AtomicLong();

  /**
   * Whether the next generation may already have committed. Repeating the generation settles that,
   * since it writes the same values.
   */
  private boolean undetermined;

  AgedRows(Testbed bed) {
    this.bed = bed;
    db = bed.connections().db();
    table = new AdjacentKeys(bed, false, KEYS);
    random = new SplittableRandom(bed.plan().seed());
  }

  /** Writes the first generations, and compacts them into the last level. */
  AgedRows preload() {
    Testbed.retry(() -> ageTo(PRELOADED_GENERATIONS));
    Testbed.retry(table::compact);
    return this;
  }

  void step() {
    boolean isWarmingUp = history.size() < MIN_GENERATIONS;
    if (!isWarmingUp && random.nextInt(4) > 0) {
      return;
    }
    Testbed.attempt(() -> {
      ageTo(history.size() + (isWarmingUp ? BURST : 1));
      List<Runnable> reads =
          reads(
              random.nextBoolean()
                  ? history.getLast()
                  : history.get(random.nextInt(oldestKept(), history.size())));
      reads.get(random.nextInt(reads.size())).run();
      checks.incrementAndGet();
    });
  }

  private int oldestKept() {
    return history.size() / 2;
  }

  private static Fate fate(Bytes key) {
    return Fate.values()[KEYS.indexOf(key) % Fate.values().length];
  }

  private static List<Bytes> keys(Fate... fates) {
    return KEYS.stream().filter(key -> List.of(fates).contains(fate(key))).toList();
  }

  private void ageTo(int generations) {
    List<AdjacentKeys.Slice> slices = table.slices();
    while (history.size() < generations) {
      commitGeneration();
      long startTs = db.timestamp();
      slices.forEach(slice -> rollBack(slice, startTs));
    }
    bed.holdGc("aged", history.get(oldestKept()).commitTs());
  }

  private void commitGeneration() {
    int number = history.size();
    Map<Bytes, Bytes> rows = new HashMap<>(number == 0 ? Map.of() : history.getLast().rows());
    CommitMode mode = new CommitMode(true, random.nextBoolean(), random.nextInt(4) > 0);
    try (Transaction txn = db.begin(mode.options())) {
      List<Bytes> locked =
          keys(Fate.OVERWRITTEN, Fate.LOCKED, Fate.FLAPPING, Fate.ABSENT_AND_LOCKED);
      Map<Bytes, Bytes> found = txn.getAll(locked);
      if (!undetermined) {
        Map<Bytes, Bytes> expected = new HashMap<>(rows);
        expected.keySet().retainAll(locked);
        Testbed.assertSameRows("a locking read of generation " + number, found, expected);
      }
      for (Bytes key : number == 0 ? KEYS : keys(Fate.OVERWRITTEN, Fate.FLAPPING)) {
        int phase = number + KEYS.indexOf(key);
        if (fate(key) == Fate.ABSENT_AND_LOCKED || (fate(key) == Fate.FLAPPING && phase % 5 < 2)) {
          rows.remove(key);
          txn.delete(key);
        } else {
          // Long values go to the default CF.
          rows.put(
              key,
              TableReads.row(
                  number + " of " + key.toUtf8() + ".".repeat(phase % 7 == 0 ? 1_200 : 60)));
          txn.put(key, rows.get(key));
        }
      }
      undetermined = true;
      history.add(new Generation(txn.commit(), rows));
      undetermined = false;
    }
  }

  /**
   * A batch rollback replaces the previous Rollback record, which leaves a tombstone. The Rollback
   * records of a cleanup are protected, so they pile up.
   */
  private void rollBack(AdjacentKeys.Slice slice, long startTs) {
    List<ByteString> keys =
        slice.run().keys().stream()
            .filter(key -> fate(key) == Fate.ROLLED_BACK)
            .map(table::requestKey)
            .toList();
    if (keys.isEmpty()) {
      return;
    }
    var _ =
        slice
            .leader()
            .kvCleanup(
                CleanupRequest.newBuilder()
                    .setContext(slice.context())
                    .setStartVersion(startTs)
                    .setKey(keys.getLast())
                    .build());
    var response =
        slice
            .leader()
            .kvBatchRollback(
                BatchRollbackRequest.newBuilder()
                    .setContext(slice.context())
                    .setStartVersion(startTs)
                    .addAllKeys(keys)
                    .build());
    AdjacentKeys.requireServed(!response.hasRegionError() && !response.hasError(), response);
  }

  private List<Runnable> reads(Generation generation) {
    // A read at a new timestamp finds the latest generation below the Rollback records, and may hit
    // the row cache.
    Snapshot snapshot =
        generation.equals(history.getLast()) ? db.snapshot() : db.snapshot(generation.commitTs());
    return List.of(
        () -> table.checkGets(snapshot, generation.rows()),
        () -> table.checkBatchAndScans(snapshot, generation.rows()),
        () -> table.checkBatchAndScans(snapshot.withFollowerReads(), generation.rows()),
        () -> table.checkBackup(snapshot.timestamp(), generation.rows()),
        new TableReads(table, snapshot.timestamp(), generation.rows())::check,
        this::checkLocks,
        this::checkInsert);
  }

  private void checkLocks() {
    try (Transaction txn = db.begin(TransactionOptions.PESSIMISTIC)) {
      Testbed.assertSameRows("a locking read", txn.getAll(KEYS), history.getLast().rows());
    }
  }

  /**
   * Inserts all missing rows and one row that exists, while also writing to other rows. The commit
   * must fail on the existing row.
   */
  private void checkInsert() {
    Map<Bytes, Bytes> rows = history.getLast().rows();
    List<Bytes> alwaysPresent = keys(Fate.OVERWRITTEN, Fate.LOCKED, Fate.ROLLED_BACK);
    Bytes existingKey = alwaysPresent.get(random.nextInt(alwaysPresent.size()));
    try (Transaction txn = db.begin()) {
      for (Bytes key : KEYS) {
        if (key.equals(existingKey) || !rows.containsKey(key)) {
          txn.insert(key, key);
        } else if (fate(key) != Fate.UNTOUCHED) {
          txn.put(key, key);
        }
      }
      txn.commit();
      throw new AssertionError("an insert has overwritten " + existingKey);
    } catch (KeyExistsException e) {
      assertThat(e).hasMessageContaining(existingKey.toUtf8());
    }
  }

  /**
   * Replaying CDC's incremental scan from the oldest retained generation must reproduce every later
   * generation.
   */
  private void checkChanges() {
    Generation oldest = history.get(oldestKept());
    Map<Bytes, Bytes> replayed = new HashMap<>(oldest.rows());
    try (Watch watch = db.watch(TABLE, oldest.commitTs())) {
      for (Generation next : history.subList(oldestKept() + 1, history.size())) {
        Change change;
        do {
          change =
              watch
                  .poll(WATCH_TIMEOUT)
                  .orElseThrow(() -> new UnavailableException("the watch has stalled"));
          if (change.isDelete()) {
            replayed.remove(change.key());
          } else {
            replayed.put(change.key(), change.value().orElseThrow());
          }
        } while (change.commitTimestamp() < next.commitTs() || !change.lastInCommit());
        Testbed.assertSameRows("the changes up to " + next.commitTs(), replayed, next.rows());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Override
  public long progress() {
    return checks.get();
  }

  @Override
  public void verify() {
    Testbed.retry(() -> ageTo(Math.max(MIN_GENERATIONS, history.size() + 1)));
    Testbed.retry(() -> reads(history.getLast()).forEach(Runnable::run));
    Testbed.retry(table::compact);
    Testbed.retry(() -> reads(history.get(oldestKept())).forEach(Runnable::run));
    // In API V1, CDC supports only clusters without raw data.
    if (bed.api() == Api.V2 || !bed.plan().isRaw()) {
      Testbed.retry(this::checkChanges);
    }
  }
}
