package io.rutile.verify.txn;

import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.RowCacheReader;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.testing.SingleEngineKv;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A simplified replicated region: a log of writes that are applied in order after a delay, and a
 * leader that can change. On a leader change, a prefix of the in-flight writes is applied and the
 * rest is lost.
 */
final class SimRegion {
  private record Entry(WriteBatchData data, CompletableFuture<Applied> reply) {}

  private static final long MAX_LEADERLESS_NANOS = 30 * SimOptions.MILLI;

  private final TxnSim sim;
  private final SingleEngineKv machine;
  private final Deque<Entry> log = new ArrayDeque<>();
  final long id;
  final byte[] start;
  final byte[] end;
  private @Nullable SimStore leader;
  private SortedTree<byte[]> tracedLocks = SortedTree.empty();

  SimRegion(TxnSim sim, KvEngine engine, long id, byte[] start, byte[] end) {
    this.sim = sim;
    this.id = id;
    this.start = start;
    this.end = end;
    this.machine = new SingleEngineKv(engine, id, start, end);
  }

  List<String> keys() {
    return IntStream.range(0, sim.options.keys())
        .mapToObj(sim::key)
        .filter(key -> sim.regionOf(key) == this)
        .toList();
  }

  @Nullable SimStore leader() {
    return leader;
  }

  /**
   * Takes a snapshot for a request on {@code store}, immediately or after a simulated ReadIndex.
   */
  CompletableFuture<RegionSnapshot> snapshot(SimStore store) {
    if (store != leader) {
      return CompletableFuture.failedFuture(RegionErrors.notLeader(id, null));
    }
    if (sim.random.nextInt(4) > 0) {
      return CompletableFuture.completedFuture(machineSnapshot());
    }
    CompletableFuture<RegionSnapshot> future = new CompletableFuture<>();
    sim.after(
        sim.delay(),
        () -> {
          if (store == leader) {
            future.complete(machineSnapshot());
          } else {
            future.completeExceptionally(RegionErrors.notLeader(id, null));
          }
        });
    return future;
  }

  RegionSnapshot machineSnapshot() {
    return machine
        .snapshot(RegionContext.of(Context.getDefaultInstance()), ReadGuard.LEADER)
        .toCompletableFuture()
        .join();
  }

  /** The row cache, if {@code store} is the leader. */
  @Nullable RowCacheReader rowCacheReader(SimStore store, RegionContext context) {
    return store == leader ? machine.rowCacheReader(context) : null;
  }

  CompletableFuture<Applied> propose(
      SimStore store, RegionContext context, WriteBatchData data, Runnable onProposed) {
    if (store != leader) {
      return CompletableFuture.failedFuture(RegionErrors.notLeader(id, null));
    }
    if (context.term() != 0 && context.term() != machine.term()) {
      return CompletableFuture.failedFuture(RegionErrors.staleCommand());
    }
    if (sim.random.nextInt(200) == 0 && !sim.areFaultsStopped()) {
      return CompletableFuture.failedFuture(RegionErrors.serverIsBusy("raftstore is busy"));
    }
    Entry entry = new Entry(data, new CompletableFuture<>());
    log.add(entry);
    sim.tracer.onProposed(this, data);
    onProposed.run();
    sim.after(sim.delay(), () -> commitUpTo(entry));
    return entry.reply();
  }

  private void commitUpTo(Entry entry) {
    while (log.contains(entry)) {
      Entry first = log.remove();
      Applied applied = apply(first);
      sim.after(sim.delay(), () -> first.reply().complete(applied));
    }
  }

  private Applied apply(Entry entry) {
    traceLockTable();
    Applied applied = machine.apply(entry.data());
    sim.log(() -> "region " + id + " applies " + Records.describe(entry.data()));
    sim.history.onApplied(entry.data());
    sim.tracer.onApplied(entry.data());
    return applied;
  }

  /** Traces changes to the in-memory locks, which appear in no write. */
  void traceLockTable() {
    SortedTree<byte[]> before = tracedLocks;
    SortedTree<byte[]> current =
        leader == null ? SortedTree.empty() : leader.storage().lockTables().locks(id);
    if (current == before) {
      return;
    }
    tracedLocks = current;
    try (RegionSnapshot stored = machineSnapshot()) {
      for (SortedTree.Node<byte[]> node = before.first();
          node != null;
          node = before.higherEntry(node.key)) {
        if (current.get(node.key) == null && stored.get(Cf.LOCK, node.key) == null) {
          sim.tracer.onApplied(WriteBatchData.of(List.of(new Modify.Delete(Cf.LOCK, node.key))));
        }
      }
    }
    for (SortedTree.Node<byte[]> node = current.first();
        node != null;
        node = current.higherEntry(node.key)) {
      if (!Arrays.equals(before.get(node.key), node.value)) {
        sim.inMemoryLocks++;
        sim.tracer.onApplied(
            WriteBatchData.of(List.of(new Modify.Put(Cf.LOCK, node.key, node.value))));
      }
    }
  }

  /** Transfers leadership once the in-memory locks have been replicated. */
  void transferLeader(SimStore next) {
    SimStore from = leader;
    if (from != null) {
      from.storage()
          .replicatePessimisticLocks(id)
          .thenRun(() -> sim.after(sim.delay(), () -> changeLeader(next)));
    }
  }

  /** Deposes the leader, and elects {@code next}, which may be the same store, after a delay. */
  void changeLeader(SimStore next) {
    traceLockTable();
    sim.log(() -> "region " + id + " loses its leader");
    settleLog();
    SimStore before = leader;
    leader = null;
    sim.tracer.onLeaderLost(this);
    traceLockTable();
    machine.nextTerm();
    machine.setMaxTsSynced(false);
    if (before != null) {
      onLeadershipLost(before);
    }
    long term = machine.term();
    sim.after(
        sim.random.nextLong(MAX_LEADERLESS_NANOS),
        () -> {
          if (machine.term() == term) {
            electLeader(next);
          }
        });
  }

  /** Commits a prefix of the in-flight writes. Proposers may or may not learn the outcome. */
  private void settleLog() {
    int kept = sim.random.nextInt(log.size() + 1);
    while (!log.isEmpty()) {
      Entry entry = log.remove();
      RegionErrorException error = RegionErrors.undeterminedResult("the leader changed");
      if (kept-- > 0) {
        Applied applied = apply(entry);
        if (sim.random.nextBoolean()) {
          sim.after(sim.delay(), () -> entry.reply().complete(applied));
          continue;
        }
      } else {
        sim.tracer.onProposalLost(entry.data());
        if (sim.random.nextBoolean()) {
          error = RegionErrors.staleCommand();
        }
      }
      RegionErrorException failure = error;
      sim.after(sim.delay(), () -> entry.reply().completeExceptionally(failure));
    }
  }

  void electLeader(SimStore next) {
    SimStore live = next.isAlive() ? next : sim.randomStore();
    leader = live;
    onLeaderElected(live);
    long term = machine.term();
    sim.after(
        sim.delay(),
        () -> {
          if (machine.term() == term) {
            live.storage().concurrency().raiseMaxTs(sim.oracle.next());
            machine.setMaxTsSynced(true);
            sim.tracer.onMaxTsSynced(this);
          }
        });
  }

  /** Makes the leader of the first region run the deadlock detector. */
  private void onLeaderElected(SimStore store) {
    if (start.length == 0) {
      store.storage().deadlockDetector().setLeader(true);
    }
  }

  private void onLeadershipLost(SimStore store) {
    if (start.length == 0) {
      store.storage().deadlockDetector().setLeader(false);
    }
    store.storage().onRegionLost(id);
  }
}
