package io.rutile.verify.cluster;

import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * The transactional clients of a {@link TableWorkload}. They commit, roll back, or die and leave
 * locks behind. Each commit is recorded in the {@link History}; an undetermined one is recorded
 * once its primary key has been checked.
 */
final class TableWriters implements SimGc.Clients {
  private static final long CALL_NANOS = 15 * World.SECOND;
  private static final long MAX_PAUSE_NANOS = World.SECOND;

  private final TableCluster cluster;
  private final World world;
  private final SimGc gc;
  private final History history;
  private final List<TableTxn> undetermined = new ArrayList<>();
  private final List<Table> inUse = new ArrayList<>();
  private final Set<Table> claimed = new HashSet<>();

  TableWriters(TableCluster cluster, History history) {
    this.cluster = cluster;
    this.world = cluster.world();
    this.gc = cluster.gc;
    this.history = history;
  }

  void start(int id, SplittableRandom random, Phase phase) {
    world.start(
        "writer-" + id,
        self -> {
          while (phase.isActive()) {
            Table table = RandomChoices.oneOf(random, cluster.layout.txnTables());
            if (!claimed.contains(table)) {
              write(random, table);
            }
            self.sleep(random.nextLong(MAX_PAUSE_NANOS));
          }
        });
  }

  private void write(SplittableRandom random, Table table) {
    long startTs = world.timestamp();
    inUse.add(table);
    gc.acquireHold(startTs);
    switch (random.nextInt(10)) {
      case 0 -> rollBack(newTwoPhaseTxn(random, table, table.keys(), startTs));
      case 1 ->
          commitWithOverlappedRollback(
              random, newTwoPhaseTxn(random, table, table.keys(), startTs));
      default -> {
        Change protocol = RandomChoices.oneOf(random, TableTxn.PROTOCOLS);
        commit(new TableTxn(cluster, random, protocol, table, table.keys(), startTs));
      }
    }
    gc.releaseHold(startTs);
    inUse.remove(table);
  }

  private TableTxn newTwoPhaseTxn(
      SplittableRandom random, Table table, List<String> keys, long startTs) {
    return new TableTxn(cluster, random, Change.TWO_PHASE_COMMIT, table, keys, startTs);
  }

  /** Returns the commit ts, or 0 when the transaction is not known to have committed. */
  private long commit(TableTxn txn) {
    long commitTs = decide(txn);
    if (commitTs != 0) {
      txn.commitRemainingKeys(commitTs);
    }
    return commitTs;
  }

  /** Like {@link #commit}, but leaves the remaining keys locked. */
  private long decide(TableTxn txn) {
    long commitTs;
    try {
      commitTs = txn.runToCommitPoint();
    } catch (TxnCalls.TimedOut | TxnCalls.TxnAborted | BankCommit.ClientCrash e) {
      if (txn.maybeCommitted()) {
        gc.acquireHold(txn.startTs);
        undetermined.add(txn);
      }
      return 0;
    }
    txn.record(history, commitTs);
    return commitTs;
  }

  /** Prewrites and rolls back a transaction, and returns whether both steps completed. */
  private boolean rollBack(TableTxn txn) {
    try {
      txn.prewrite();
      txn.rollBack();
      world.probes.hit("rollback");
      return true;
    } catch (TxnCalls.TimedOut | TxnCalls.TxnAborted | BankCommit.ClientCrash e) {
      return false; // Other clients resolve its locks.
    }
  }

  /**
   * Commits a transaction. Then rolls back another transaction on the same keys, whose start ts is
   * that commit ts, so that the rollback record and the commit record compete for one key in the
   * write CF. In practice, async commit causes this by chance. Here the commit ts comes from the
   * oracle, which keeps start timestamps unique.
   */
  private void commitWithOverlappedRollback(SplittableRandom random, TableTxn first) {
    long commitTs = commit(first);
    if (commitTs != 0
        && rollBack(newTwoPhaseTxn(random, first.table, first.writtenKeys(), commitTs))) {
      world.probes.hit("overlapped rollback");
    }
  }

  /** Prewrites a key and abandons the lock. Returns whether the lock was written. */
  boolean abandonLock(SplittableRandom random, Table table) {
    List<String> key = List.of(RandomChoices.oneOf(random, table.keys()));
    try {
      newTwoPhaseTxn(random, table, key, world.timestamp()).prewrite();
      return true;
    } catch (TxnCalls.TimedOut | TxnCalls.TxnAborted | BankCommit.ClientCrash e) {
      return false;
    }
  }

  /**
   * Runs a transaction whose client crashes at its commit point, and records the outcome in the
   * history.
   */
  TableTxn abandonCommit(SplittableRandom random, Table table) {
    long startTs = world.timestamp();
    Change protocol = RandomChoices.oneOf(random, TableTxn.PROTOCOLS);
    gc.acquireHold(startTs);
    TableTxn txn = new TableTxn(cluster, random, protocol, table, table.keys(), startTs);
    long commitTs = decide(txn);
    if (commitTs == 0) {
      drainFully(table);
    } else {
      history.addAbandonedCommit(commitTs);
    }
    gc.releaseHold(startTs);
    return txn;
  }

  /**
   * Runs work with exclusive use of a table. By then the table's history is complete, and no
   * committed transaction has a lock left in it.
   */
  void runExclusively(Table table, Runnable work) {
    Fiber self = Fiber.current();
    self.await(() -> !claimed.contains(table));
    claimed.add(table);
    self.await(() -> !inUse.contains(table));
    drainFully(table);
    work.run();
    claimed.remove(table);
  }

  /** Records the outcome of every undetermined transaction, and resolves all locks. */
  void drainAll() {
    cluster.layout.txnTables().forEach(table -> runExclusively(table, () -> {}));
  }

  private void drainFully(Table table) {
    Fiber self = Fiber.current();
    while (!drain(self, table)) {
      self.sleep(MAX_PAUSE_NANOS);
    }
  }

  private boolean drain(Fiber self, Table table) {
    try {
      settle(self, txn -> txn.table.equals(table));
      TxnCalls calls = new TxnCalls(world, self);
      for (String key : table.keys()) {
        calls.resolveAll(key, world.timestamp(), world.now() + CALL_NANOS);
      }
      return true;
    } catch (TxnCalls.TimedOut e) {
      return false;
    }
  }

  @Override
  public List<String> keys() {
    return cluster.layout.txnKeys();
  }

  @Override
  public void settle(Fiber self) {
    settle(self, _ -> true);
  }

  private void settle(Fiber self, Predicate<TableTxn> filter) {
    TxnCalls calls = new TxnCalls(world, self);
    for (TableTxn txn : undetermined.stream().filter(filter).toList()) {
      gc.acquireHold(
          txn.startTs); // Another fiber may settle the transaction first and release its hold.
      try {
        if (undetermined.contains(txn)) {
          record(txn, calls.settle(txn.primary(), txn.startTs, world.now() + CALL_NANOS));
        }
      } finally {
        gc.releaseHold(txn.startTs);
      }
    }
  }

  private void record(TableTxn txn, long commitTs) {
    if (undetermined.remove(txn)) {
      world.probes.hit("commit outcome settled later");
      gc.releaseHold(txn.startTs);
      if (commitTs != 0) {
        txn.record(history, commitTs);
      }
    }
  }
}
