package io.rutile.verify.cluster;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * The transactions of {@link DataMovementSim}. They commit in two phases, asynchronously or in one
 * phase, roll back, or die and leave their locks behind. Each commit goes into the {@link
 * CommitHistory}; one whose outcome is unknown goes there once its primary key has told.
 */
final class TableWriters implements SimGarbage.Clients {
  private static final long TXN_NANOS = 15 * SimWorld.SECOND;
  private static final long PAUSE_NANOS_MAX = SimWorld.SECOND;
  private static final int KEYS_MAX = 4;
  private static final List<BankCommit.Kind> KINDS = List.of(BankCommit.Kind.values());

  /**
   * @param writes the first key is the primary
   */
  private record Txn(Table table, long startTs, SequencedMap<String, Optional<String>> writes) {
    String primary() {
      return writes.firstEntry().getKey();
    }
  }

  private final SimWorld world;
  private final SimGarbage garbage;
  private final CommitHistory history;
  private final List<Txn> undetermined = new ArrayList<>();
  private final List<Table> inUse = new ArrayList<>();
  private final Set<Table> claimed = EnumSet.noneOf(Table.class);

  TableWriters(SimWorld world, SimGarbage garbage, CommitHistory history) {
    this.world = world;
    this.garbage = garbage;
    this.history = history;
  }

  void start(int id, SplittableRandom random, long untilNanos) {
    world.start(
        "writer-" + id,
        self -> {
          while (world.now() < untilNanos) {
            Table table = Table.any(random);
            if (!claimed.contains(table)) {
              write(self, random, table);
            }
            self.sleep(random.nextLong(PAUSE_NANOS_MAX));
          }
        });
  }

  private void write(Fiber self, SplittableRandom random, Table table) {
    long startTs = world.placement.timestamp();
    inUse.add(table);
    garbage.begin(startTs);
    Txn txn = plan(random, table, startTs, table.keys());
    switch (random.nextInt(8)) {
      case 0 -> rollBack(self, random, txn);
      case 1 -> overlap(self, random, txn);
      default -> commit(self, random, txn, KINDS.get(random.nextInt(KINDS.size())));
    }
    garbage.end(startTs);
    inUse.remove(table);
  }

  private static Txn plan(SplittableRandom random, Table table, long startTs, List<String> keys) {
    SequencedMap<String, Optional<String>> writes = new LinkedHashMap<>();
    for (int i = random.nextInt(KEYS_MAX); i >= 0; i--) {
      String key = keys.get(random.nextInt(keys.size()));
      writes.put(key, Table.anyValue(random, key, startTs));
    }
    return new Txn(table, startTs, writes);
  }

  private BankCommit committer(Fiber self, SplittableRandom random, Txn txn, BankCommit.Kind kind) {
    return new BankCommit(
        world,
        self,
        random,
        new BankCommit.Plan(kind, txn.startTs(), txn.writes(), world.now() + TXN_NANOS, true));
  }

  /** Returns the commit ts, or 0 when the transaction is not known to have committed. */
  private long commit(Fiber self, SplittableRandom random, Txn txn, BankCommit.Kind kind) {
    BankCommit commit = committer(self, random, txn, kind);
    long commitTs;
    try {
      commitTs = commit.decide();
    } catch (TxnCalls.GivenUp | TxnCalls.Refused | BankCommit.Died e) {
      if (commit.maybeCommitted()) {
        garbage.begin(txn.startTs());
        undetermined.add(txn);
      }
      return 0;
    }
    history.add(commitTs, txn.writes(), CommitHistory.Origin.TRANSACTION);
    commit.finish(commitTs);
    return commitTs;
  }

  /** Prewrites and rolls back; returns whether it got that far. */
  private boolean rollBack(Fiber self, SplittableRandom random, Txn txn) {
    try {
      committer(self, random, txn, BankCommit.Kind.TWO_PHASES).prewriteAll();
      TxnCalls calls = new TxnCalls(world, self);
      for (String key : txn.writes().keySet()) {
        calls.rollBack(key, txn.startTs(), world.now() + TXN_NANOS);
      }
      world.probes.hit("rollback");
      return true;
    } catch (TxnCalls.GivenUp | TxnCalls.Refused | BankCommit.Died e) {
      return false; // Whoever meets its locks resolves them.
    }
  }

  /**
   * Commits, then rolls back a transaction on the same keys whose start ts is that commit ts, so
   * that the rollback record and the commit record compete for one key in the write CF. Async
   * commit causes this by chance. Here the commit ts comes from the oracle, which keeps start
   * timestamps unique.
   */
  private void overlap(Fiber self, SplittableRandom random, Txn first) {
    long commitTs = commit(self, random, first, BankCommit.Kind.TWO_PHASES);
    if (commitTs != 0) {
      Txn second = plan(random, first.table(), commitTs, List.copyOf(first.writes().keySet()));
      if (rollBack(self, random, second)) {
        world.probes.hit("overlapped rollback");
      }
    }
  }

  /** Locks a key for a client that never comes back; returns whether the lock was written. */
  boolean abandonLock(Fiber self, SplittableRandom random, Table table) {
    String key = table.keys().get(random.nextInt(table.keys().size()));
    Txn txn = plan(random, table, world.placement.timestamp(), List.of(key));
    try {
      committer(self, random, txn, BankCommit.Kind.TWO_PHASES).prewriteAll();
      return true;
    } catch (TxnCalls.GivenUp | TxnCalls.Refused | BankCommit.Died e) {
      return false;
    }
  }

  /**
   * Runs work that needs a table for itself. By then the table's history is complete, and no
   * committed transaction has a lock left in it.
   */
  void exclusively(Fiber self, Table table, Runnable work) {
    self.await(() -> !claimed.contains(table));
    claimed.add(table);
    self.await(() -> !inUse.contains(table));
    while (!drain(self, table)) {
      self.sleep(PAUSE_NANOS_MAX);
    }
    work.run();
    claimed.remove(table);
  }

  private boolean drain(Fiber self, Table table) {
    try {
      settle(self, txn -> txn.table() == table);
      TxnCalls calls = new TxnCalls(world, self);
      for (String key : table.keys()) {
        calls.resolveAll(key, world.placement.timestamp(), world.now() + TXN_NANOS);
      }
      return true;
    } catch (TxnCalls.GivenUp e) {
      return false;
    }
  }

  @Override
  public List<String> keys() {
    return Table.allKeys();
  }

  @Override
  public void settle(Fiber self) {
    settle(self, txn -> true);
  }

  private void settle(Fiber self, Predicate<Txn> which) {
    TxnCalls calls = new TxnCalls(world, self);
    for (Txn txn : undetermined.stream().filter(which).toList()) {
      garbage.begin(txn.startTs()); // another fiber may settle it first and release its hold
      try {
        if (undetermined.contains(txn)) {
          record(txn, calls.settle(txn.primary(), txn.startTs(), world.now() + TXN_NANOS));
        }
      } finally {
        garbage.end(txn.startTs());
      }
    }
  }

  private void record(Txn txn, long commitTs) {
    if (undetermined.remove(txn)) {
      world.probes.hit("commit outcome settled later");
      garbage.end(txn.startTs());
      if (commitTs != 0) {
        history.add(commitTs, txn.writes(), CommitHistory.Origin.TRANSACTION);
      }
    }
  }
}
