package io.rutile.verify.cluster;

import io.rutile.verify.check.Operation;
import io.rutile.verify.check.Transaction;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The simulated bank workload. Some clients transfer money with every commit protocol, while others
 * sum the accounts in a current or an old snapshot. An empty account has no row, and some values
 * are long. Every transaction is recorded for the replay checker.
 */
final class BankClients implements SimGarbage.Clients {
  private static final int ACCOUNTS = 6;
  private static final long START_BALANCE = 50;
  private static final long TXN_NANOS = 40 * SimWorld.SECOND;

  private static final List<BankCommit.Kind> KINDS = List.of(BankCommit.Kind.values());

  /** A transaction whose commit got no response, or whose client crashed. */
  private record Unsettled(
      String primary,
      long startTs,
      Map<String, Optional<String>> reads,
      Map<String, Optional<String>> writes,
      long begunNanos) {}

  /** Makes a value too long to be inlined in its write record. */
  private static final String PADDING = ":" + "x".repeat(256);

  /** Roughly the duration of a prewrite. */
  private static final long READ_PAUSE_NANOS_MAX = 20 * SimWorld.MILLI;

  /** The start time of a historical read, which exempts it from the real-time check. */
  private static final long BEFORE_ALL = 0;

  private final SimWorld world;
  private final SimGarbage garbage;
  private final List<Transaction> history = new ArrayList<>();
  private final ArrayDeque<Unsettled> unsettled = new ArrayDeque<>();
  private final List<String> wrong = new ArrayList<>();

  /**
   * The accounts of the transfer that most recently began to commit. The racing reader clears the
   * list when it takes them.
   */
  private List<String> committing = List.of();

  private int sums;
  private long openedTs;

  BankClients(SimWorld world, SimGarbage garbage) {
    this.world = world;
    this.garbage = garbage;
  }

  private static String account(int number) {
    return (char) ('c' + 4 * number) + "-account";
  }

  @Override
  public List<String> keys() {
    return IntStream.range(0, ACCOUNTS).mapToObj(BankClients::account).toList();
  }

  List<Transaction> history() {
    return history;
  }

  /** Returns a description of each sum that did not match the total balance. */
  List<String> wrong() {
    return wrong;
  }

  int sums() {
    return sums;
  }

  /** Starts a client that creates the accounts. The cluster must be healthy. */
  void startOpening() {
    world.start(
        "bank-open",
        self -> {
          Map<String, Optional<String>> writes = new LinkedHashMap<>();
          for (String account : keys()) {
            writes.put(account, Optional.of(Long.toString(START_BALANCE)));
          }
          long begun = world.now();
          long startTs = world.placement.timestamp();
          BankCommit commit =
              new BankCommit(
                  world,
                  self,
                  new SplittableRandom(startTs),
                  new BankCommit.Plan(
                      BankCommit.Kind.TWO_PHASES, startTs, writes, begun + TXN_NANOS, false));
          commit(commit, startTs, Map.of(), writes, begun);
          openedTs = world.placement.timestamp();
        });
  }

  void startMover(int id, SplittableRandom random, long untilNanos) {
    world.start(
        "bank-" + id,
        self -> {
          while (world.now() < untilNanos) {
            try {
              move(self, random);
            } catch (TxnCalls.GivenUp e) {
              // The reads timed out, so nothing was written.
            }
            self.sleep(random.nextLong(SimWorld.SECOND));
          }
        });
  }

  void startSums(SplittableRandom random, long untilNanos) {
    startReader("bank-sum", random, untilNanos, this::sum);
  }

  /** Starts a client that sums the accounts at old timestamps, at or above the safe point. */
  void startOldSums(SplittableRandom random, long untilNanos) {
    startReader("bank-old-sum", random, untilNanos, self -> oldSum(self, random));
  }

  private void startReader(String name, SplittableRandom random, long untilNanos, Fiber.Body read) {
    world.start(
        name,
        self -> {
          while (world.now() < untilNanos) {
            try {
              read.run(self);
            } catch (TxnCalls.GivenUp e) {
              // Timed out; skip this sum.
            }
            self.sleep(random.nextLong(2 * SimWorld.SECOND));
          }
        });
  }

  /**
   * Starts a client that reads the accounts of a transfer during its commit. The transfer's locks
   * then exist briefly only in the leaders' memory, and follower reads must check them there.
   */
  void startShortReads(SplittableRandom random, long untilNanos) {
    world.start(
        "bank-onlooker",
        self -> {
          while (world.now() < untilNanos) {
            self.await(() -> !committing.isEmpty(), untilNanos);
            List<String> accounts = committing;
            committing = List.of();
            self.sleep(random.nextLong(READ_PAUSE_NANOS_MAX));
            try {
              read(self, accounts, world.placement.timestamp(), world.now());
            } catch (TxnCalls.GivenUp e) {
              // Timed out; skip this read.
            }
          }
        });
  }

  /** Starts settling all undetermined transactions, and then advances the safe point. */
  void startSettling() {
    world.start("bank-settle", self -> garbage.advance(world, self, this));
  }

  /** Starts the final sums, at the current time and at the safe point. */
  void startLastSums() {
    world.start(
        "bank-last-sum",
        self -> {
          sum(self);
          sumAt(self, Math.max(openedTs, garbage.safePoint()), BEFORE_ALL);
        });
  }

  @Override
  public void settle(Fiber self) {
    TxnCalls calls = new TxnCalls(world, self);
    for (Unsettled next = unsettled.peek(); next != null; next = unsettled.peek()) {
      long commitTs = calls.settle(next.primary(), next.startTs(), world.now() + 10 * TXN_NANOS);
      world.probes.hit("commit outcome settled later");
      if (commitTs > 0) {
        history.add(
            new Transaction(
                next.startTs(),
                commitTs,
                next.reads(),
                next.writes(),
                next.begunNanos(),
                Operation.OPEN));
      }
      garbage.end(next.startTs());
      unsettled.remove();
    }
  }

  private void move(Fiber self, SplittableRandom random) {
    int giver = random.nextInt(ACCOUNTS);
    BankCommit.Kind kind = KINDS.get(random.nextInt(KINDS.size()));
    // Adjacent accounts are more likely to share a region.
    int distance = kind == BankCommit.Kind.ONE_PHASE ? 1 : 1 + random.nextInt(ACCOUNTS - 1);
    int taker = (giver + distance) % ACCOUNTS;
    long startTs = world.placement.timestamp();
    garbage.begin(startTs);
    try {
      move(self, random, kind, account(giver), account(taker), startTs);
    } finally {
      garbage.end(startTs);
    }
  }

  private void move(
      Fiber self,
      SplittableRandom random,
      BankCommit.Kind kind,
      String from,
      String to,
      long startTs) {
    long begun = world.now();
    long until = begun + TXN_NANOS;
    TxnCalls calls = new TxnCalls(world, self);
    Map<String, Optional<String>> reads = new LinkedHashMap<>();
    reads.put(from, calls.get(from, startTs, until));
    reads.put(to, calls.get(to, startTs, until));
    long left = balance(reads.get(from));
    long right = balance(reads.get(to));
    long amount = random.nextInt(4) == 0 ? left : Math.min(left, 1 + random.nextLong(9));
    Map<String, Optional<String>> writes = new LinkedHashMap<>();
    writes.put(from, row(random, left - amount, startTs));
    writes.put(to, row(random, right + amount, startTs));
    BankCommit.Plan plan = new BankCommit.Plan(kind, startTs, writes, until, true);
    commit(new BankCommit(world, self, random, plan), startTs, reads, writes, begun);
  }

  private static Optional<String> row(SplittableRandom random, long balance, long startTs) {
    String padding = random.nextInt(3) == 0 ? PADDING : "";
    return balance == 0 ? Optional.empty() : Optional.of(balance + ":" + startTs + padding);
  }

  private void commit(
      BankCommit commit,
      long startTs,
      Map<String, Optional<String>> reads,
      Map<String, Optional<String>> writes,
      long begun) {
    long commitTs;
    committing = List.copyOf(writes.keySet());
    try {
      commitTs = commit.decide();
    } catch (TxnCalls.GivenUp | TxnCalls.Refused | BankCommit.Died e) {
      if (commit.maybeCommitted()) {
        garbage.begin(startTs);
        unsettled.add(new Unsettled(commit.primary(), startTs, reads, writes, begun));
      }
      return; // Other clients resolve the locks that are left behind.
    }
    history.add(new Transaction(startTs, commitTs, reads, writes, begun, world.now()));
    commit.finish(commitTs);
  }

  private void sum(Fiber self) {
    sumAt(self, world.placement.timestamp(), world.now());
  }

  /** Sums at an old timestamp, often the oldest that is readable. */
  private void oldSum(Fiber self, SplittableRandom random) {
    long oldest = Math.max(openedTs, garbage.safePoint());
    if (random.nextBoolean()) {
      if (oldest == garbage.safePoint()) {
        world.probes.hit("snapshot at the safe point read");
      }
      sumAt(self, oldest, BEFORE_ALL);
    } else {
      long newest = world.placement.timestamp();
      sumAt(self, oldest + random.nextLong(newest - oldest + 1), BEFORE_ALL);
    }
  }

  private Map<String, Optional<String>> read(
      Fiber self, List<String> accounts, long timestamp, long begun) {
    long until = world.now() + TXN_NANOS;
    TxnCalls calls = new TxnCalls(world, self);
    Map<String, Optional<String>> reads = new LinkedHashMap<>();
    garbage.begin(timestamp);
    try {
      for (String account : accounts) {
        reads.put(account, calls.get(account, timestamp, until));
      }
    } finally {
      garbage.end(timestamp);
    }
    history.add(new Transaction(timestamp, 0, reads, Map.of(), begun, world.now()));
    return reads;
  }

  private void sumAt(Fiber self, long timestamp, long begun) {
    Map<String, Optional<String>> reads = read(self, keys(), timestamp, begun);
    long total = reads.values().stream().mapToLong(BankClients::balance).sum();
    sums++;
    if (total != ACCOUNTS * START_BALANCE) {
      wrong.add("the sum at " + timestamp + " is " + total + " of " + reads);
    }
  }

  private static long balance(Optional<String> value) {
    return value.map(text -> Long.parseLong(text.split(":", 2)[0])).orElse(0L);
  }
}
