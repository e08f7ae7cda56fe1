package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.Action;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Determines the status of a lock's transaction from its primary key. A transaction whose TTL has
 * passed is decided here: it is rolled back, unless it used async commit and all its prewrites have
 * succeeded. Stateless.
 */
record StatusCheck(Router router, boolean ignoreTtls) {
  StatusCheck(Router router) {
    this(router, false);
  }

  /**
   * @param readTs the timestamp to push a live transaction past; 0 for a writer
   */
  CompletableFuture<TxnStatus> getStatus(LockInfo lock, long readTs, Backoff backoff) {
    return check(lock, readTs, false, backoff);
  }

  private CompletableFuture<TxnStatus> check(
      LockInfo lock, long readTs, boolean forceSync, Backoff backoff) {
    return router
        .cluster()
        .timestamp(backoff)
        .thenApply(now -> ignoreTtls ? TimeStamp.MAX : now)
        .thenCompose(now -> {
          CheckTxnStatusRequest.Builder request =
              CheckTxnStatusRequest.newBuilder()
                  .setPrimaryKey(lock.getPrimaryLock())
                  .setLockTs(lock.getLockVersion())
                  .setCallerStartTs(readTs)
                  .setCurrentTs(now)
                  .setRollbackIfNotExist(isExpired(lock, lock.getLockTtl(), now))
                  .setForceSyncCommit(forceSync)
                  .setVerifyIsPrimary(true)
                  .setResolvingPessimisticLock(LockResolver.isPessimistic(lock));
          return send(request, backoff)
              .thenCompose(response -> {
                List<LockInfo> sharedLocks = othersSharedLocks(response.getError(), lock);
                if (!sharedLocks.isEmpty() && !LockResolver.isPessimistic(lock)) {
                  return checkAfterResolving(sharedLocks, lock, readTs, backoff);
                }
                LockInfo primary = response.getLockInfo();
                boolean expiredAsyncCommit =
                    !forceSync
                        && primary.getUseAsyncCommit()
                        && isExpired(primary, response.getLockTtl(), now);
                return expiredAsyncCommit
                    ? decideAsyncCommit(lock, primary, readTs, backoff)
                    : completedFuture(statusOf(response, lock, readTs));
              });
        });
  }

  private static List<LockInfo> othersSharedLocks(KeyError error, LockInfo lock) {
    List<LockInfo> locks = error.getPrimaryMismatch().getLockInfo().getSharedLockInfosList();
    return locks.stream().anyMatch(shared -> shared.getLockVersion() == lock.getLockVersion())
        ? List.of()
        : locks;
  }

  /**
   * TiKV reports no status while other transactions hold shared locks on the primary key. Those may
   * be abandoned, and never block a reader, so they are resolved here. The pause bounds the
   * recursion by the request's deadline.
   */
  private CompletableFuture<TxnStatus> checkAfterResolving(
      List<LockInfo> sharedLocks, LockInfo lock, long readTs, Backoff backoff) {
    LockResolver resolver = new LockResolver(router);
    return resolver
        .backOffIfLocked(sharedLocks, backoff)
        .thenCompose(paused -> resolver.resolve(sharedLocks, new LockBypass(0), backoff))
        .thenCompose(liveLocks ->
            liveLocks.isEmpty()
                ? getStatus(lock, readTs, backoff)
                : completedFuture(new TxnStatus.Alive(false)));
  }

  private TxnStatus statusOf(CheckTxnStatusResponse response, LockInfo lock, long readTs) {
    KeyError error = response.getError();
    if (error.hasTxnNotFound()) {
      return new TxnStatus.Alive(false); // The primary's prewrite is still in flight.
    }
    if (error.hasPrimaryMismatch() && LockResolver.isPessimistic(lock)) {
      return new TxnStatus.Ended(
          0); // The transaction gave up on this lock and chose another primary.
    }
    KeyErrors.check(error, router.keyspace());
    // A TTL of 0 alone proves nothing, because a lock can have that TTL.
    return response.hasLockInfo() || response.getLockTtl() > 0
        ? new TxnStatus.Alive(readTs != 0 && response.getAction() == Action.MinCommitTSPushed)
        : new TxnStatus.Ended(response.getCommitVersion());
  }

  /** Returns a transaction's commit ts, or 0 if it has not committed. Changes nothing. */
  CompletableFuture<Long> commitTs(ByteString primary, long startTs, Backoff backoff) {
    return send(
            CheckTxnStatusRequest.newBuilder().setPrimaryKey(primary).setLockTs(startTs), backoff)
        .thenApply(response -> {
          if (!response.getError().hasTxnNotFound()) {
            KeyErrors.check(response.getError(), router.keyspace());
          }
          return response.getCommitVersion();
        });
  }

  private CompletableFuture<CheckTxnStatusResponse> send(
      CheckTxnStatusRequest.Builder request, Backoff backoff) {
    return router.send(
        request.getPrimaryKey().toByteArray(),
        Rpc.CHECK_TXN_STATUS,
        context -> request.setContext(context).build(),
        backoff);
  }

  /**
   * Decides an expired async commit transaction from its secondary locks. Checking a secondary key
   * that is not locked also prevents it from being locked later.
   */
  private CompletableFuture<TxnStatus> decideAsyncCommit(
      LockInfo lock, LockInfo primary, long readTs, Backoff backoff) {
    Queue<LockInfo> locks = new ConcurrentLinkedQueue<>(List.of(primary));
    Queue<Long> commitTimestamps = new ConcurrentLinkedQueue<>();
    return Fanout.ofKeys(router)
        .send(
            primary.getSecondariesList(),
            Rpc.CHECK_SECONDARY_LOCKS,
            (context, keys) ->
                CheckSecondaryLocksRequest.newBuilder()
                    .setContext(context)
                    .addAllKeys(keys)
                    .setStartVersion(primary.getLockVersion())
                    .build(),
            (keys, response) -> {
              KeyErrors.check(response.getError(), router.keyspace());
              locks.addAll(response.getLocksList());
              if (response.getLocksCount() < keys.size()) {
                commitTimestamps.add(response.getCommitTs());
              }
            },
            backoff)
        .thenCompose(unused -> {
          if (commitTimestamps.isEmpty() && !locks.stream().allMatch(LockInfo::getUseAsyncCommit)) {
            return check(lock, readTs, true, backoff); // A prewrite fell back to 2PC.
          }
          long commitTs =
              Collections.max(
                  commitTimestamps.isEmpty()
                      ? locks.stream().map(LockInfo::getMinCommitTs).toList()
                      : commitTimestamps);
          return commitOrRollBack(primary, List.of(primary.getKey()), commitTs, backoff)
              .thenApply(done -> new TxnStatus.Ended(commitTs));
        });
  }

  /** Commits keys of a lock's transaction at {@code commitTs}, or rolls them back if it is 0. */
  CompletableFuture<Void> commitOrRollBack(
      LockInfo lock, List<ByteString> keys, long commitTs, Backoff backoff) {
    return Fanout.ofKeys(router)
        .send(
            keys,
            Rpc.RESOLVE_LOCK,
            (context, batch) -> resolveRequest(context, lock, commitTs, batch),
            (batch, response) -> KeyErrors.check(response.getError(), router.keyspace()),
            backoff);
  }

  /** Empty {@code keys} means all keys of the region. */
  static ResolveLockRequest resolveRequest(
      Context context, LockInfo lock, long commitTs, List<ByteString> keys) {
    return ResolveLockRequest.newBuilder()
        .setContext(context)
        .setStartVersion(lock.getLockVersion())
        .setCommitVersion(commitTs)
        .addAllKeys(keys)
        .build();
  }

  private static boolean isExpired(LockInfo lock, long ttlMillis, long now) {
    return TimeStamp.physicalMillis(lock.getLockVersion()) + ttlMillis
        < TimeStamp.physicalMillis(now);
  }
}
