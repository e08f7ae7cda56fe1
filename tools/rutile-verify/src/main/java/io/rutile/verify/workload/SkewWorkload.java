package io.rutile.verify.workload;

import io.rutile.base.text.Texts;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UndeterminedException;
import io.rutile.client.internal.route.Futures;
import io.rutile.verify.check.DependencyChecker;
import io.rutile.verify.check.TimestampReplayChecker;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A workload whose transactions read a few keys or ranges and write others, which invites write
 * skew and phantoms. Some transactions only read, and some only write; the latter always use
 * snapshot isolation. One client keeps crashing in the middle of its commits. Used by the test
 * thread.
 */
public final class SkewWorkload {
  private static final int KEYS = 16;
  private static final int CLIENTS = 6;
  private static final Duration LOCK_TTL = Duration.ofMillis(500);

  private final String pdEndpoint;
  private final Rutile db;
  private final boolean serializable;
  private final List<String> keys;
  private final Clients clients = new Clients();
  private final Queue<SkewTransaction> committed = new ConcurrentLinkedQueue<>();
  private final Queue<SkewTransaction> undetermined = new ConcurrentLinkedQueue<>();
  private final AtomicInteger updates = new AtomicInteger();
  private final AtomicInteger crashes = new AtomicInteger();

  public SkewWorkload(String pdEndpoint, Rutile db, String name, boolean serializable) {
    this.pdEndpoint = pdEndpoint;
    this.db = db;
    this.serializable = serializable;
    this.keys = IntStream.range(0, KEYS).mapToObj(i -> name + "/" + (char) ('a' + i)).toList();
  }

  /** Keys that divide the workload's keys into four regions. */
  public List<byte[]> splitKeys() {
    return IntStream.range(1, 4).mapToObj(i -> Keys.bytes(keys.get(i * KEYS / 4))).toList();
  }

  public void start(long seed) {
    SplittableRandom seeds = new SplittableRandom(seed);
    for (int client = 0; client < CLIENTS; client++) {
      SplittableRandom random = seeds.split();
      clients.start("skew-" + client, () -> runIgnoringTolerableErrors(() -> transact(random)));
    }
    SplittableRandom random = seeds.split();
    clients.start(
        "skew-crashing",
        () -> {
          runIgnoringTolerableErrors(() -> crash(random));
          Thread.sleep(LOCK_TTL.multipliedBy(2));
        });
  }

  private static void runIgnoringTolerableErrors(Clients.Step step) throws InterruptedException {
    try {
      step.run();
    } catch (RuntimeException e) {
      if (!(Futures.unwrap(e) instanceof RuntimeException cause && Clients.isTolerable(cause))) {
        throw e;
      }
    }
  }

  private void transact(RandomGenerator random) {
    int kind = random.nextInt(8);
    boolean writeOnly = kind == 0;
    boolean readOnly = kind == 1;
    boolean pessimistic = !readOnly && random.nextInt(4) == 0;
    long beginNanos = System.nanoTime();
    try (Transaction txn = db.begin(options(pessimistic, serializable && !writeOnly))) {
      SkewTransaction record = new SkewTransaction(txn, keys, pessimistic, beginNanos);
      if (!readOnly && random.nextInt(4) == 0) {
        record.write(random);
      }
      for (int reads = writeOnly ? 0 : 1 + random.nextInt(2); reads > 0; reads--) {
        record.read(random);
      }
      if (!readOnly) {
        record.write(random);
      }
      try {
        record.onAcknowledged(txn.commit());
        committed.add(record);
        updates.addAndGet(readOnly || writeOnly ? 0 : 1);
      } catch (UndeterminedException e) {
        undetermined.add(record);
      }
    }
  }

  /**
   * Starts a commit and closes the client. A closed client sends nothing more, so its locks stay as
   * a crash would leave them.
   */
  private void crash(RandomGenerator random) throws InterruptedException {
    try (Rutile crashing = Rutile.connect(pdEndpoint)) {
      long beginNanos = System.nanoTime();
      Transaction txn = crashing.begin(options(false, serializable));
      SkewTransaction record = new SkewTransaction(txn, keys, false, beginNanos);
      long readNanos = System.nanoTime();
      record.read(random);
      record.write(random);
      readNanos = System.nanoTime() - readNanos;
      undetermined.add(record);
      CompletableFuture<Long> commit = txn.commitAsync();
      // The duration of the read scales the pause to the speed of the machine.
      Thread.sleep(Duration.ofNanos(random.nextLong(1 + Math.min(readNanos, LOCK_TTL.toNanos()))));
      crashes.addAndGet(commit.isDone() ? 0 : 1);
    }
  }

  private static TransactionOptions options(boolean pessimistic, boolean serializable) {
    return (pessimistic ? TransactionOptions.PESSIMISTIC : TransactionOptions.OPTIMISTIC)
        .withSerializable(serializable)
        .withLockTtl(LOCK_TTL)
        .withTimeout(Duration.ofSeconds(5));
  }

  /** The number of commits that have both read and written. Throws if a client has failed. */
  public int updates() {
    clients.check();
    return updates.get();
  }

  /** The number of clients that were closed during a commit. */
  public int crashes() {
    return crashes.get();
  }

  /** The dependency cycles among the transactions that are known to have committed. */
  public Stream<DependencyChecker.Cycle> cycles() {
    return DependencyChecker.cycles(committed.stream().map(SkewTransaction::toNode).toList());
  }

  /**
   * Stops the clients, settles the undetermined commits and reads the final state. The cluster must
   * be healthy.
   *
   * @return the violations of snapshot isolation and, if the transactions are serializable, the
   *     reads that no longer held at their commit
   */
  public List<TimestampReplayChecker.Violation> end() {
    clients.end();
    undetermined.forEach(this::settle);
    committed.add(Connections.withRetries(this::readAll));
    return TimestampReplayChecker.check(
        committed.stream().flatMap(txn -> txn.toReplay(serializable).stream()).toList());
  }

  private SkewTransaction readAll() {
    long beginNanos = System.nanoTime();
    try (Transaction txn = db.begin()) {
      SkewTransaction record = new SkewTransaction(txn, keys, false, beginNanos);
      record.readAll();
      return record;
    }
  }

  /**
   * Determines an undetermined commit's outcome. Its commit ts is the first timestamp at which its
   * commit marker exists.
   */
  private void settle(SkewTransaction txn) {
    long absent = txn.startTs();
    long present = Connections.withRetries(db::timestamp);
    if (!hasCommitMarker(txn, present)) {
      return;
    }
    while (present - absent > 1) {
      long middle = absent + (present - absent) / 2;
      if (hasCommitMarker(txn, middle)) {
        present = middle;
      } else {
        absent = middle;
      }
    }
    txn.onFoundCommitted(present);
    committed.add(txn);
  }

  private boolean hasCommitMarker(SkewTransaction txn, long timestamp) {
    return Connections.withRetries(
        () -> db.snapshot(timestamp).get(txn.commitMarker()).isPresent());
  }

  @Override
  public String toString() {
    return Texts.format(
        "committed=%d updates=%d undetermined=%d crashes=%d",
        committed.size(), updates.get(), undetermined.size(), crashes.get());
  }
}
