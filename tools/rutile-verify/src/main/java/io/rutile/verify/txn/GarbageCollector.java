package io.rutile.verify.txn;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.command.action.GcAction;
import io.rutile.txn.command.action.TxnChanges;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Simulates MVCC GC. It picks a safe point below the oldest timestamp in use, resolves all locks up
 * to it, and then removes the versions that no later reader can see.
 */
final class GarbageCollector {
  /** The start ts of a request that belongs to no transaction, and so does not hold back GC. */
  private static final long NO_TXN = Long.MAX_VALUE;

  private static final int MAX_SCANS = 6;

  private final TxnSim sim;
  private boolean running;
  private long removed;

  GarbageCollector(TxnSim sim) {
    this.sim = sim;
  }

  boolean isRunning() {
    return running;
  }

  /** The number of records removed so far. */
  long removed() {
    return removed;
  }

  CompletableFuture<Void> runRound() {
    long safePoint = Math.min(sim.openTimestamps.oldest().orElse(NO_TXN) - 1, sim.oracle.last());
    if (safePoint <= sim.safePoint) {
      return CompletableFuture.completedFuture(null);
    }
    running = true;
    Session session = new Session(sim, 0, () -> {});
    return Session.sequentially(
            sim.regions(), region -> resolveLocks(session, region, safePoint, MAX_SCANS))
        .thenRun(() -> collectUpTo(safePoint))
        .whenComplete((done, failure) -> {
          session.end();
          running = false;
        });
  }

  private CompletableFuture<Void> resolveLocks(
      Session session, SimRegion region, long safePoint, int scansLeft) {
    if (scansLeft == 0) {
      return CompletableFuture.failedFuture(new TxnAbandoned("locks remain after the last scan"));
    }
    LockResolver resolver = new LockResolver(sim, session);
    return session
        .<ScanLockResponse>call(
            ScanLockRequest.newBuilder().setMaxVersion(safePoint).build(), region, NO_TXN)
        .thenCompose(response -> {
          if (!response.hasError() && response.getLocksCount() == 0) {
            return CompletableFuture.completedFuture(null);
          }
          return Session.sequentially(response.getLocksList(), lock -> resolveLock(resolver, lock))
              .thenCompose(done -> session.pause())
              .thenCompose(done -> resolveLocks(session, region, safePoint, scansLeft - 1));
        });
  }

  private static CompletableFuture<Void> resolveLock(LockResolver resolver, LockInfo lock) {
    return resolver.resolve(lock, 0, -1).thenApply(outcome -> null);
  }

  private void collectUpTo(long safePoint) {
    if (sim.areFaultsStopped() || sim.openTimestamps.oldest().orElse(NO_TXN) <= safePoint) {
      return;
    }
    sim.safePoint = safePoint;
    sim.regions().forEach(region -> collect(region, safePoint));
  }

  private void collect(SimRegion region, long safePoint) {
    SimStore leader = region.leader();
    if (leader == null) {
      return;
    }
    TxnChanges changes = new TxnChanges();
    try (RegionSnapshot snapshot = region.machineSnapshot()) {
      TreeSet<byte[]> keys = new TreeSet<>(Bytes.ORDER);
      RecordInvariants.forEach(
          snapshot, Cf.WRITE, (key, value) -> keys.add(KeyCodec.truncateTimestamp(key)));
      for (byte[] key : keys) {
        removed += GcAction.collect(changes, snapshot, key, safePoint, Long.MAX_VALUE).deleted();
      }
    }
    if (!changes.modifies().isEmpty()) {
      RegionContext context = RegionContext.of(Context.getDefaultInstance());
      region.propose(leader, context, WriteBatchData.of(changes.modifies()), () -> {});
    }
  }
}
