package io.rutile.verify.client;

import io.rutile.client.ConflictException;
import io.rutile.client.KeyExistsException;
import io.rutile.client.Rutile;
import io.rutile.client.Snapshot;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.internal.route.Futures;
import io.rutile.verify.client.RecordedTxn.Outcome;
import io.rutile.verify.workload.CommitMode;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;

/** Runs transactions and snapshot reads through randomly chosen parts of the API. Thread-safe. */
final class TxnWorkload {
  private static final long IN_THE_PAST = Long.MIN_VALUE;

  final Queue<RecordedTxn> recorded = new ConcurrentLinkedQueue<>();

  /** An upper bound on the GC safe points that have been sent to PD. */
  final AtomicLong safePoint = new AtomicLong();

  private final Consumer<String> events;

  /** A lower bound on the start_ts of each thread's open transaction. */
  private final Map<Thread, Long> startTsByThread = new ConcurrentHashMap<>();

  private final AtomicLong recentTs;
  private final AtomicLong recentCommitTs;

  /** Snapshots that are reread until the GC safe point passes them. */
  private final AtomicReferenceArray<Snapshot> retainedSnapshots = new AtomicReferenceArray<>(16);

  TxnWorkload(long firstTs, Consumer<String> events) {
    this.recentTs = new AtomicLong(firstTs);
    this.recentCommitTs = new AtomicLong(firstTs);
    this.events = events;
  }

  /** A lower bound on the start ts of every transaction that can still commit. */
  long oldestStartTs() {
    long recent = recentTs.get();
    return startTsByThread.values().stream().reduce(recent, Math::min);
  }

  long commitsBegunAfter(long nanos) {
    return recorded.stream()
        .filter(txn -> txn.outcome == Outcome.COMMITTED && txn.beginNanos > nanos)
        .filter(txn -> !txn.writes.isEmpty())
        .count();
  }

  void runTransaction(Rutile db, Random random) {
    CommitMode mode = CommitMode.ALL.get(random.nextInt(CommitMode.ALL.size()));
    TransactionOptions options =
        mode.options()
            .withLockTtl(Duration.ofMillis(random.nextInt(4) == 0 ? 20 : 300))
            .withTimeout(Duration.ofMillis(random.nextInt(6) == 0 ? 1 + random.nextInt(50) : 1000))
            .withRetryTimeout(Duration.ofMillis(100));
    if (random.nextInt(3) == 0) {
      // Longer limits, so that some transactions also commit on a busy machine.
      options = options.withLockTtl(Duration.ofSeconds(2)).withTimeout(Duration.ofSeconds(10));
    }
    Attempts attempts = new Attempts(mode.pessimistic(), random);
    startTsByThread.put(Thread.currentThread(), recentTs.get());
    try {
      switch (random.nextInt(6)) {
        case 0 -> db.update(options, txn -> attempts.begin(txn, true).run(txn).join());
        case 1 -> db.run(options, txn -> attempts.begin(txn, true).run(txn).join());
        case 2, 3 -> db.runAsync(options, txn -> attempts.begin(txn, false).run(txn)).join();
        default -> {
          if (!runExplicitTransaction(db, options, attempts, random)) {
            return;
          }
        }
      }
      attempts.end(Outcome.COMMITTED);
      if (!attempts.last().writes.isEmpty()) {
        events.accept("commit in " + mode);
        readBack(db, attempts.last(), random);
      }
    } catch (RuntimeException e) {
      Throwable failure = Futures.unwrap(e);
      switch (failure) {
        case UndeterminedException undetermined ->
            resolveUndetermined(db, undetermined, attempts, random);
        case ConflictException _, KeyExistsException _, UnavailableException _ -> {}
        default -> throw e;
      }
      events.accept(failure.getClass().getSimpleName());
    } finally {
      startTsByThread.remove(Thread.currentThread());
    }
  }

  /**
   * Asks for the outcome half of the time. The other transactions stay undetermined, for other
   * clients to resolve.
   */
  private static void resolveUndetermined(
      Rutile db, UndeterminedException undetermined, Attempts attempts, Random random) {
    attempts.end(Outcome.UNDETERMINED);
    if (random.nextBoolean()) {
      OptionalLong commitTs = TransferWorkload.outcome(db, undetermined, random);
      attempts.last().commitTs = commitTs.orElse(0);
      attempts.end(commitTs.isPresent() ? Outcome.COMMITTED : Outcome.NOT_COMMITTED);
    }
  }

  /**
   * Runs a transaction with explicit begin and commit calls. Returns false if it was rolled back.
   */
  private boolean runExplicitTransaction(
      Rutile db, TransactionOptions options, Attempts attempts, Random random) {
    try (Transaction txn =
        random.nextBoolean() ? db.begin(options) : db.beginAsync(options).join()) {
      RecordedTxn record = attempts.begin(txn, true);
      record.run(txn).join();
      if (random.nextInt(10) == 0) {
        if (random.nextBoolean()) {
          txn.rollback();
        }
        return false;
      }
      record.commitTs = random.nextBoolean() ? txn.commit() : txn.commitAsync().join();
      recentCommitTs.accumulateAndGet(record.commitTs, Math::max);
      return true;
    }
  }

  private void readBack(Rutile db, RecordedTxn committed, Random random) {
    long beginNanos = System.nanoTime();
    Snapshot snapshot = db.snapshot();
    record(snapshot, beginNanos, random)
        .getAll(snapshot, committed.writes.keySet().stream().toList())
        .join();
  }

  void readSnapshot(Rutile db, Random random) {
    long beginNanos = System.nanoTime();
    switch (random.nextInt(8)) {
      case 0 -> read(db.snapshot(), beginNanos, random);
      case 1 -> read(db.snapshotAsync().join().withFollowerReads(), beginNanos, random);
      case 2 ->
          read(db.staleSnapshot(Duration.ofMillis(1 + random.nextInt(1000))), IN_THE_PAST, random);
      case 3 -> read(db.snapshot(recentCommitTs.get()), IN_THE_PAST, random);
      default -> {
        int slot = random.nextInt(retainedSnapshots.length());
        Snapshot old = retainedSnapshots.get(slot);
        if (old == null || !read(old, IN_THE_PAST, random)) {
          retainedSnapshots.set(slot, db.snapshot());
        }
      }
    }
  }

  /** Returns false if the snapshot is below the GC safe point. */
  private boolean read(Snapshot snapshot, long beginNanos, Random random) {
    Snapshot view =
        random.nextInt(4) == 0
            ? snapshot.withTimeout(Duration.ofMillis(1 + random.nextInt(200)))
            : snapshot;
    try {
      record(view, beginNanos, random).read(view).join();
      return true;
    } catch (RuntimeException e) {
      if (Futures.unwrap(e) instanceof SnapshotTooOldException
          && snapshot.timestamp() < safePoint.get()) {
        events.accept("SnapshotTooOldException");
        return false;
      }
      throw e;
    }
  }

  private RecordedTxn record(Snapshot snapshot, long beginNanos, Random random) {
    RecordedTxn record =
        new RecordedTxn(snapshot.timestamp(), beginNanos, false, true, random.nextLong());
    recorded.add(record);
    return record;
  }

  /** The attempts of one call. All but the last have failed. */
  private final class Attempts {
    private final long beginNanos = System.nanoTime();
    private final AtomicReference<RecordedTxn> last = new AtomicReference<>();
    private final boolean pessimistic;
    private final Random random;

    Attempts(boolean pessimistic, Random random) {
      this.pessimistic = pessimistic;
      this.random = random;
    }

    RecordedTxn begin(Transaction txn, boolean mayBlock) {
      recentTs.accumulateAndGet(txn.startTimestamp(), Math::max);
      last.set(
          new RecordedTxn(
              txn.startTimestamp(), beginNanos, pessimistic, mayBlock, random.nextLong()));
      recorded.add(last());
      return last();
    }

    RecordedTxn last() {
      return last.get();
    }

    void end(Outcome outcome) {
      last().outcome = outcome;
      if (outcome == Outcome.COMMITTED) {
        last().endNanos = System.nanoTime();
      }
    }
  }
}
