package io.rutile.verify.txn;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.Action;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksResponse;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackResponse;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.proto.kvrpcpb.TxnInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Checks the status of a lock's transaction and resolves the lock, as a client does. */
final class LockResolver {
  /** The status of the transaction that holds a blocking lock. */
  sealed interface TxnStatus {
    record Alive() implements TxnStatus {}

    /**
     * The transaction will commit above the caller's start ts or not at all, so a reader may bypass
     * the lock.
     */
    record Bypassable() implements TxnStatus {}

    /** Rolled back; the lock is resolved, or is being resolved. */
    record RolledBack() implements TxnStatus {}

    /** Committed; the lock is resolved, or is being resolved. */
    record Committed(long commitTs) implements TxnStatus {}
  }

  private static final TxnStatus ALIVE = new TxnStatus.Alive();
  private static final TxnStatus ROLLED_BACK = new TxnStatus.RolledBack();

  private final TxnSim sim;
  private final Session session;

  LockResolver(TxnSim sim, Session session) {
    this.sim = sim;
    this.session = session;
  }

  /**
   * Resolves a lock.
   *
   * @param callerStartTs the start_ts of the blocked transaction, or 0
   * @param currentTs the timestamp for the TTL check; the maximum timestamp expires every lock
   */
  CompletableFuture<TxnStatus> resolve(LockInfo lock, long callerStartTs, long currentTs) {
    if (lock.getSharedLockInfosCount() > 0) {
      return Session.sequentially(
              lock.getSharedLockInfosList(),
              holder -> resolve(holder, callerStartTs, currentTs).thenApply(outcome -> null))
          .thenApply(done -> ALIVE);
    }
    long startTs = lock.getLockVersion();
    if (startTs <= sim.safePoint && !sim.areFaultsStopped()) {
      return CompletableFuture.completedFuture(ALIVE);
    }
    session.open(startTs);
    return resolve(lock, callerStartTs, currentTs, false)
        .whenComplete((outcome, failure) -> session.close(startTs));
  }

  private CompletableFuture<TxnStatus> resolve(
      LockInfo lock, long callerStartTs, long currentTs, boolean forceSync) {
    CheckTxnStatusRequest request =
        CheckTxnStatusRequest.newBuilder()
            .setPrimaryKey(lock.getPrimaryLock())
            .setLockTs(lock.getLockVersion())
            .setCallerStartTs(callerStartTs)
            .setCurrentTs(currentTs)
            .setRollbackIfNotExist(isExpired(lock, currentTs))
            .setForceSyncCommit(forceSync)
            .setResolvingPessimisticLock(lock.getLockType() == Op.PessimisticLock)
            .setVerifyIsPrimary(true)
            .build();
    return session
        .<CheckTxnStatusResponse>call(
            request, lock.getPrimaryLock().toStringUtf8(), lock.getLockVersion())
        .thenCompose(status -> onStatus(lock, request, status));
  }

  static boolean isExpired(LockInfo lock, long currentTs) {
    return TimeStamp.isMax(currentTs)
        || TimeStamp.physicalMillis(lock.getLockVersion()) + lock.getLockTtl()
            < TimeStamp.physicalMillis(currentTs);
  }

  private CompletableFuture<TxnStatus> onStatus(
      LockInfo lock, CheckTxnStatusRequest request, CheckTxnStatusResponse status) {
    if (status.hasError()) {
      if (!status.getError().hasTxnNotFound()) {
        sim.history.violation("status of " + lock + ": " + status);
      }
      return CompletableFuture.completedFuture(ALIVE);
    }
    if (status.getLockTtl() > 0) {
      LockInfo primary = status.getLockInfo();
      boolean decidedBySecondaries =
          primary.getUseAsyncCommit()
              && !request.getForceSyncCommit()
              && isExpired(primary, request.getCurrentTs());
      if (decidedBySecondaries && lock.getLockType() != Op.PessimisticLock) {
        return checkSecondaries(lock, primary, request);
      }
      TxnStatus outcome =
          status.getAction() == Action.MinCommitTSPushed
              ? new TxnStatus.Bypassable()
              : new TxnStatus.Alive();
      return decidedBySecondaries
          ? pessimisticRollback(lock)
          : CompletableFuture.completedFuture(outcome);
    }
    sim.history.onStatus(lock, request, status);
    return lock.getLockType() == Op.PessimisticLock
        ? pessimisticRollback(lock)
        : finish(lock, List.of(lock.getKey()), status.getCommitVersion());
  }

  /** Resolves an expired async commit transaction, which is committed if all of its locks exist. */
  private CompletableFuture<TxnStatus> checkSecondaries(
      LockInfo lock, LockInfo primary, CheckTxnStatusRequest request) {
    sim.asyncResolved++;
    SecondaryStatus secondaries = new SecondaryStatus(primary.getMinCommitTs());
    return session
        .forAll(
            sim.byRegion(primary.getSecondariesList()),
            keys -> checkSecondaries(keys, lock.getLockVersion(), secondaries))
        .thenCompose(all -> {
          if (secondaries.notAsync && secondaries.finalCommitTs == null) {
            return resolve(lock, request.getCallerStartTs(), request.getCurrentTs(), true);
          }
          long commitTs =
              secondaries.finalCommitTs == null
                  ? secondaries.minCommitTs
                  : secondaries.finalCommitTs;
          sim.history.recordOutcome(lock.getLockVersion(), commitTs);
          List<ByteString> keys = new ArrayList<>(primary.getSecondariesList());
          keys.add(primary.getPrimaryLock());
          return finish(lock, keys, commitTs);
        });
  }

  private static final class SecondaryStatus {
    private long minCommitTs;
    private boolean notAsync;
    private @Nullable Long finalCommitTs;

    SecondaryStatus(long minCommitTs) {
      this.minCommitTs = minCommitTs;
    }
  }

  private CompletableFuture<Void> checkSecondaries(
      List<ByteString> keys, long startTs, SecondaryStatus secondaries) {
    return session
        .<CheckSecondaryLocksResponse>call(
            CheckSecondaryLocksRequest.newBuilder()
                .addAllKeys(keys)
                .setStartVersion(startTs)
                .build(),
            keys.getFirst().toStringUtf8(),
            startTs)
        .thenAccept(response -> {
          if (response.hasError()) {
            sim.history.violation("secondaries of " + startTs + ": " + response);
          }
          if (response.getLocksCount() < keys.size()) {
            secondaries.finalCommitTs = response.getCommitTs();
          }
          for (LockInfo secondary : response.getLocksList()) {
            secondaries.notAsync |= !secondary.getUseAsyncCommit();
            secondaries.minCommitTs = Math.max(secondaries.minCommitTs, secondary.getMinCommitTs());
          }
        });
  }

  /** Commits or rolls back the keys. The caller does not always wait for the result. */
  private CompletableFuture<TxnStatus> finish(LockInfo lock, List<ByteString> keys, long commitTs) {
    long startTs = lock.getLockVersion();
    TxnStatus outcome = commitTs == 0 ? ROLLED_BACK : new TxnStatus.Committed(commitTs);
    session.open(startTs);
    CompletableFuture<Void> work =
        session
            .forAll(sim.byRegion(keys), group -> resolveKeys(group, startTs, commitTs))
            .whenComplete((done, failure) -> session.close(startTs));
    return sim.random.nextInt(3) == 0
        ? CompletableFuture.completedFuture(outcome)
        : work.thenApply(done -> outcome);
  }

  private CompletableFuture<Void> resolveKeys(List<ByteString> keys, long startTs, long commitTs) {
    ResolveLockRequest.Builder request = ResolveLockRequest.newBuilder();
    switch (sim.random.nextInt(4)) {
      case 0 ->
          request.addTxnInfos(TxnInfo.newBuilder().setTxn(startTs).setStatus(commitTs).build());
      case 1 -> request.setStartVersion(startTs).setCommitVersion(commitTs);
      default -> request.setStartVersion(startTs).setCommitVersion(commitTs).addAllKeys(keys);
    }
    return session
        .<ResolveLockResponse>call(request.build(), keys.getFirst().toStringUtf8(), startTs)
        .thenAccept(resolved -> {
          sim.resolved++;
          if (resolved.hasError()) {
            sim.history.violation(
                "resolving " + startTs + " at " + commitTs + " on " + keys + ": " + resolved);
          }
        });
  }

  private CompletableFuture<TxnStatus> pessimisticRollback(LockInfo lock) {
    return session
        .<PessimisticRollbackResponse>call(
            PessimisticRollbackRequest.newBuilder()
                .setStartVersion(lock.getLockVersion())
                .setForUpdateTs(lock.getLockForUpdateTs())
                .addKeys(lock.getKey())
                .build(),
            lock.getKey().toStringUtf8(),
            lock.getLockVersion())
        .thenApply(response -> {
          if (response.getErrorsCount() > 0) {
            sim.history.violation("pessimistic rollback of " + lock + ": " + response);
          }
          return ALIVE;
        });
  }
}
