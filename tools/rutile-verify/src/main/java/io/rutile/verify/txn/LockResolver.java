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
    record Passable() implements TxnStatus {}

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
   * @param caller the start_ts of the blocked transaction, or 0
   * @param current the timestamp for the TTL check; the maximum timestamp expires every lock
   */
  CompletableFuture<TxnStatus> resolve(LockInfo lock, long caller, long current) {
    if (lock.getSharedLockInfosCount() > 0) {
      return Session.sequentially(
              lock.getSharedLockInfosList(),
              sharer -> resolve(sharer, caller, current).thenApply(outcome -> null))
          .thenApply(done -> ALIVE);
    }
    long startTs = lock.getLockVersion();
    if (startTs <= sim.safePoint && !sim.isCalm()) {
      return CompletableFuture.completedFuture(ALIVE);
    }
    session.open(startTs);
    return resolve(lock, caller, current, false)
        .whenComplete((outcome, failure) -> session.close(startTs));
  }

  private CompletableFuture<TxnStatus> resolve(
      LockInfo lock, long caller, long current, boolean forceSync) {
    CheckTxnStatusRequest request =
        CheckTxnStatusRequest.newBuilder()
            .setPrimaryKey(lock.getPrimaryLock())
            .setLockTs(lock.getLockVersion())
            .setCallerStartTs(caller)
            .setCurrentTs(current)
            .setRollbackIfNotExist(isExpired(lock, current))
            .setForceSyncCommit(forceSync)
            .setResolvingPessimisticLock(lock.getLockType() == Op.PessimisticLock)
            .setVerifyIsPrimary(true)
            .build();
    return session
        .<CheckTxnStatusResponse>call(
            request, lock.getPrimaryLock().toStringUtf8(), lock.getLockVersion())
        .thenCompose(status -> onStatus(lock, request, status));
  }

  static boolean isExpired(LockInfo lock, long current) {
    return TimeStamp.isMax(current)
        || TimeStamp.physicalMillis(lock.getLockVersion()) + lock.getLockTtl()
            < TimeStamp.physicalMillis(current);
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
              ? new TxnStatus.Passable()
              : new TxnStatus.Alive();
      return decidedBySecondaries
          ? dropPessimistic(lock)
          : CompletableFuture.completedFuture(outcome);
    }
    sim.history.onStatus(lock, request, status);
    return lock.getLockType() == Op.PessimisticLock
        ? dropPessimistic(lock)
        : finish(lock, List.of(lock.getKey()), status.getCommitVersion());
  }

  /** Resolves an expired async commit transaction, which is committed if all of its locks exist. */
  private CompletableFuture<TxnStatus> checkSecondaries(
      LockInfo lock, LockInfo primary, CheckTxnStatusRequest request) {
    sim.asyncResolved++;
    Verdict verdict = new Verdict(primary.getMinCommitTs());
    return session
        .forAll(
            sim.byRegion(primary.getSecondariesList()),
            keys -> checkSecondaries(keys, lock.getLockVersion(), verdict))
        .thenCompose(all -> {
          if (verdict.notAsync && verdict.decided == null) {
            return resolve(lock, request.getCallerStartTs(), request.getCurrentTs(), true);
          }
          long commitTs = verdict.decided == null ? verdict.minCommitTs : verdict.decided;
          sim.history.verdict(lock.getLockVersion(), commitTs);
          List<ByteString> keys = new ArrayList<>(primary.getSecondariesList());
          keys.add(primary.getPrimaryLock());
          return finish(lock, keys, commitTs);
        });
  }

  private static final class Verdict {
    private long minCommitTs;
    private boolean notAsync;
    private @Nullable Long decided;

    Verdict(long minCommitTs) {
      this.minCommitTs = minCommitTs;
    }
  }

  private CompletableFuture<Void> checkSecondaries(
      List<ByteString> keys, long startTs, Verdict verdict) {
    return session
        .<CheckSecondaryLocksResponse>call(
            CheckSecondaryLocksRequest.newBuilder()
                .addAllKeys(keys)
                .setStartVersion(startTs)
                .build(),
            keys.getFirst().toStringUtf8(),
            startTs)
        .thenAccept(found -> {
          if (found.hasError()) {
            sim.history.violation("secondaries of " + startTs + ": " + found);
          }
          if (found.getLocksCount() < keys.size()) {
            verdict.decided = found.getCommitTs();
          }
          for (LockInfo secondary : found.getLocksList()) {
            verdict.notAsync |= !secondary.getUseAsyncCommit();
            verdict.minCommitTs = Math.max(verdict.minCommitTs, secondary.getMinCommitTs());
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

  private CompletableFuture<TxnStatus> dropPessimistic(LockInfo lock) {
    return session
        .<PessimisticRollbackResponse>call(
            PessimisticRollbackRequest.newBuilder()
                .setStartVersion(lock.getLockVersion())
                .setForUpdateTs(lock.getLockForUpdateTs())
                .addKeys(lock.getKey())
                .build(),
            lock.getKey().toStringUtf8(),
            lock.getLockVersion())
        .thenApply(dropped -> {
          if (dropped.getErrorsCount() > 0) {
            sim.history.violation("pessimistic rollback of " + lock + ": " + dropped);
          }
          return ALIVE;
        });
  }
}
