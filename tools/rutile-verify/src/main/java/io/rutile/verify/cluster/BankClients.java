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
 * are long. Committed transfers and completed reads are recorded for the replay checker.
 */
final class BankClients implements SimGc.Clients {
  private static final int ACCOUNTS = 6;
  private static final long START_BALANCE = 50;
  private static final long TXN_TIMEOUT_NANOS = 40 * SimWorld.SECOND;

  private static final List<BankCommit.Kind> KINDS = List.of(BankCommit.Kind.values());

  /** A transaction whose commit got no response, or whose client crashed. */
  private record UndeterminedTxn(
      String primary,
      long startTs,
      Map<String, Optional<String>> reads,
      Map<String, Optional<String>> writes,
      long beginNanos) {}

  /** Makes a value too long to be inlined in its write record. */
  private static final String PADDING = ":" + "x".repeat(256);

  /** Roughly the duration of a prewrite. */
  private static final long MAX_READ_PAUSE_NANOS = 20 * SimWorld.MILLI;

  /** The start time of a historical read, which exempts it from the real-time check. */
  private static final long HISTORICAL_BEGIN_NANOS = 0;

  private final SimWorld world;
  private final SimGc gc;
  private final List<Transaction> history = new ArrayList<>();
  private final ArrayDeque<UndeterminedTxn> undetermined = new ArrayDeque<>();
  private final List<String> wrongSums = new ArrayList<>();

  /**
   * The accounts of the transfer that most recently began to commit. The racing reader clears the
   * list when it takes them.
   */
  private List<String> committingAccounts = List.of();

  private int sumCount;
  private long accountsCreatedTs;

  BankClients(SimWorld world, SimGc gc) {
    this.world = world;
    this.gc = gc;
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
  List<String> wrongSums() {
    return wrongSums;
  }

  int sumCount() {
    return sumCount;
  }

  /** Starts a client that creates the accounts. The cluster must be healthy. */
  void startAccountCreation() {
    world.start(
        "bank-open",
        self -> {
          Map<String, Optional<String>> writes = new LinkedHashMap<>();
          for (String account : keys()) {
            writes.put(account, Optional.of(Long.toString(START_BALANCE)));
          }
          long beginNanos = world.now();
          long startTs = world.placement.timestamp();
          BankCommit commit =
              new BankCommit(
                  world,
                  self,
                  new SplittableRandom(startTs),
                  new BankCommit.Plan(
                      BankCommit.Kind.TWO_PHASES,
                      startTs,
                      writes,
                      beginNanos + TXN_TIMEOUT_NANOS,
                      false));
          commit(commit, startTs, Map.of(), writes, beginNanos);
          accountsCreatedTs = world.placement.timestamp();
        });
  }

  void startTransferClient(int id, SplittableRandom random, long untilNanos) {
    world.start(
        "bank-" + id,
        self -> {
          while (world.now() < untilNanos) {
            try {
              transfer(self, random);
            } catch (TxnCalls.TimedOut e) {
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
  void startHistoricalSums(SplittableRandom random, long untilNanos) {
    startReader("bank-old-sum", random, untilNanos, self -> historicalSum(self, random));
  }

  private void startReader(String name, SplittableRandom random, long untilNanos, Fiber.Body read) {
    world.start(
        name,
        self -> {
          while (world.now() < untilNanos) {
            try {
              read.run(self);
            } catch (TxnCalls.TimedOut e) {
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
  void startRacingReader(SplittableRandom random, long untilNanos) {
    world.start(
        "bank-onlooker",
        self -> {
          while (world.now() < untilNanos) {
            self.await(() -> !committingAccounts.isEmpty(), untilNanos);
            List<String> accounts = committingAccounts;
            committingAccounts = List.of();
            self.sleep(random.nextLong(MAX_READ_PAUSE_NANOS));
            try {
              read(self, accounts, world.placement.timestamp(), world.now());
            } catch (TxnCalls.TimedOut e) {
              // Timed out; skip this read.
            }
          }
        });
  }

  /** Starts settling all undetermined transactions, and then advances the safe point. */
  void startSettling() {
    world.start("bank-settle", self -> gc.advance(world, self, this));
  }

  /** Starts the final sums, at the current time and at the safe point. */
  void startFinalSums() {
    world.start(
        "bank-last-sum",
        self -> {
          sum(self);
          sumAt(self, Math.max(accountsCreatedTs, gc.safePoint()), HISTORICAL_BEGIN_NANOS);
        });
  }

  @Override
  public void settle(Fiber self) {
    TxnCalls calls = new TxnCalls(world, self);
    for (UndeterminedTxn next = undetermined.peek(); next != null; next = undetermined.peek()) {
      long commitTs =
          calls.settle(next.primary(), next.startTs(), world.now() + 10 * TXN_TIMEOUT_NANOS);
      world.probes.hit("commit outcome settled later");
      if (commitTs > 0) {
        history.add(
            new Transaction(
                next.startTs(),
                commitTs,
                next.reads(),
                next.writes(),
                next.beginNanos(),
                Operation.OPEN));
      }
      gc.releaseHold(next.startTs());
      undetermined.remove();
    }
  }

  private void transfer(Fiber self, SplittableRandom random) {
    int payer = random.nextInt(ACCOUNTS);
    BankCommit.Kind kind = KINDS.get(random.nextInt(KINDS.size()));
    // Adjacent accounts are more likely to share a region.
    int distance = kind == BankCommit.Kind.ONE_PHASE ? 1 : 1 + random.nextInt(ACCOUNTS - 1);
    int payee = (payer + distance) % ACCOUNTS;
    long startTs = world.placement.timestamp();
    gc.acquireHold(startTs);
    try {
      transfer(self, random, kind, account(payer), account(payee), startTs);
    } finally {
      gc.releaseHold(startTs);
    }
  }

  private void transfer(
      Fiber self,
      SplittableRandom random,
      BankCommit.Kind kind,
      String from,
      String to,
      long startTs) {
    long beginNanos = world.now();
    long deadlineNanos = beginNanos + TXN_TIMEOUT_NANOS;
    TxnCalls calls = new TxnCalls(world, self);
    Map<String, Optional<String>> reads = new LinkedHashMap<>();
    reads.put(from, calls.get(from, startTs, deadlineNanos));
    reads.put(to, calls.get(to, startTs, deadlineNanos));
    long fromBalance = balance(reads.get(from));
    long toBalance = balance(reads.get(to));
    long amount =
        random.nextInt(4) == 0 ? fromBalance : Math.min(fromBalance, 1 + random.nextLong(9));
    Map<String, Optional<String>> writes = new LinkedHashMap<>();
    writes.put(from, row(random, fromBalance - amount, startTs));
    writes.put(to, row(random, toBalance + amount, startTs));
    BankCommit.Plan plan = new BankCommit.Plan(kind, startTs, writes, deadlineNanos, true);
    commit(new BankCommit(world, self, random, plan), startTs, reads, writes, beginNanos);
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
      long beginNanos) {
    long commitTs;
    committingAccounts = List.copyOf(writes.keySet());
    try {
      commitTs = commit.runToCommitPoint();
    } catch (TxnCalls.TimedOut | TxnCalls.TxnAborted | BankCommit.ClientCrash e) {
      if (commit.maybeCommitted()) {
        gc.acquireHold(startTs);
        undetermined.add(new UndeterminedTxn(commit.primary(), startTs, reads, writes, beginNanos));
      }
      return; // Other clients resolve the locks that are left behind.
    }
    history.add(new Transaction(startTs, commitTs, reads, writes, beginNanos, world.now()));
    commit.commitRemainingKeys(commitTs);
  }

  private void sum(Fiber self) {
    sumAt(self, world.placement.timestamp(), world.now());
  }

  /** Sums at an old timestamp, often the oldest that is readable. */
  private void historicalSum(Fiber self, SplittableRandom random) {
    long oldest = Math.max(accountsCreatedTs, gc.safePoint());
    if (random.nextBoolean()) {
      if (oldest == gc.safePoint()) {
        world.probes.hit("snapshot at the safe point read");
      }
      sumAt(self, oldest, HISTORICAL_BEGIN_NANOS);
    } else {
      long newest = world.placement.timestamp();
      sumAt(self, oldest + random.nextLong(newest - oldest + 1), HISTORICAL_BEGIN_NANOS);
    }
  }

  private Map<String, Optional<String>> read(
      Fiber self, List<String> accounts, long timestamp, long beginNanos) {
    long deadlineNanos = world.now() + TXN_TIMEOUT_NANOS;
    TxnCalls calls = new TxnCalls(world, self);
    Map<String, Optional<String>> reads = new LinkedHashMap<>();
    gc.acquireHold(timestamp);
    try {
      for (String account : accounts) {
        reads.put(account, calls.get(account, timestamp, deadlineNanos));
      }
    } finally {
      gc.releaseHold(timestamp);
    }
    history.add(new Transaction(timestamp, 0, reads, Map.of(), beginNanos, world.now()));
    return reads;
  }

  private void sumAt(Fiber self, long timestamp, long beginNanos) {
    Map<String, Optional<String>> reads = read(self, keys(), timestamp, beginNanos);
    long total = reads.values().stream().mapToLong(BankClients::balance).sum();
    sumCount++;
    if (total != ACCOUNTS * START_BALANCE) {
      wrongSums.add("the sum at " + timestamp + " is " + total + " of " + reads);
    }
  }

  private static long balance(Optional<String> value) {
    return value.map(text -> Long.parseLong(text.split(":", 2)[0])).orElse(0L);
  }
}
