package io.rutile.client.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides the fate of a transaction whose lock is in the way, from its primary, and finishes the
 * lock accordingly: commit, roll back, or leave it when its owner is still alive. Safe for use by
 * any thread.
 */
final class LockResolver {
  private static final long LIMIT_MILLIS = 20_000;

  /** Which of a transaction's locks to finish. */
  private enum Scope {
    KEY,
    REGION
  }

  private final RegionRequests requests;
  private final PdClient pd;

  LockResolver(RegionRequests requests, PdClient pd) {
    this.requests = requests;
    this.pd = pd;
  }

  /**
   * Gets the locks that {@code errors} tell of out of the caller's way, or waits while their owners
   * live.
   *
   * @param callerStartTs start of the transaction that is in need, 0 for a writer, which no push
   *     helps
   * @param passable takes the transactions that were pushed past the caller
   * @throws KvException for an error that is no lock
   */
  void clear(List<KeyError> errors, long callerStartTs, List<Long> passable, Backoff backoff) {
    List<LockInfo> locks = new ArrayList<>();
    for (KeyError error : errors) {
      if (!error.hasLocked()) {
        throw KeyErrors.toException(error);
      }
      LockInfo lock = error.getLocked();
      locks.addAll(
          lock.getSharedLockInfosCount() > 0 ? lock.getSharedLockInfosList() : List.of(lock));
    }
    if (!resolve(locks, callerStartTs, passable)) {
      backoff.pause("locked by transaction " + locks.get(0).getLockVersion());
    }
  }

  /**
   * Finishes {@code locks} as far as their transactions have ended or expired.
   *
   * @param callerStartTs start of the transaction that is in need, 0 for a writer, which no push
   *     helps
   * @return whether all of them are out of the way of that caller
   */
  private boolean resolve(List<LockInfo> locks, long callerStartTs, List<Long> passable) {
    boolean clear = true;
    for (LockInfo lock : locks) {
      clear &= resolve(lock, callerStartTs, passable, Scope.KEY);
    }
    return clear;
  }

  /**
   * Finishes all locks of a transaction in the region of one of them, without waiting.
   *
   * @return false when the transaction is still alive
   */
  boolean resolveRegion(LockInfo lock) {
    if (expired(lock, lock.getLockTtl())) {
      return resolve(lock, 0, new ArrayList<>(), Scope.REGION);
    }
    OptionalLong commitTs =
        commitOf(
            lock.getPrimaryLock().toByteArray(),
            lock.getLockVersion(),
            requests.backoff(LIMIT_MILLIS));
    commitTs.ifPresent(timestamp -> finish(lock, timestamp, Scope.REGION));
    return commitTs.isPresent();
  }

  private boolean resolve(LockInfo lock, long callerStartTs, List<Long> passable, Scope scope) {
    CheckTxnStatusResponse status = check(lock, callerStartTs, false);
    if (isLocked(status) && status.getLockInfo().getUseAsyncCommit()) {
      if (!expired(status.getLockInfo(), status.getLockTtl())) {
        return pushed(status, lock, callerStartTs, passable);
      }
      Optional<OptionalLong> outcome = checkSecondaries(status.getLockInfo());
      if (outcome.isPresent()) {
        long commitTs = outcome.get().orElse(0);
        finish(lock, commitTs, scope);
        finish(status.getLockInfo(), commitTs, scope);
        return true;
      }
      status = check(lock, callerStartTs, true); // a prewrite fell back to two phases
    }
    if (isLocked(status)) {
      return pushed(status, lock, callerStartTs, passable);
    }
    finish(lock, status.getCommitVersion(), scope);
    return true;
  }

  /** A TTL of 0 in the response is ambiguous, because a lock can have that TTL. */
  private static boolean isLocked(CheckTxnStatusResponse status) {
    return status.hasLockInfo() || status.getLockTtl() > 0;
  }

  /**
   * A live lock whose commit was pushed past the reader does not hide anything that the reader may
   * see.
   */
  private static boolean pushed(
      CheckTxnStatusResponse status, LockInfo lock, long callerStartTs, List<Long> passable) {
    boolean past =
        callerStartTs != 0
            && status.getAction() == io.rutile.proto.kvrpcpb.Action.MinCommitTSPushed;
    if (past) {
      passable.add(lock.getLockVersion());
    }
    return past;
  }

  private boolean expired(LockInfo lock, long ttlMillis) {
    long now = TimeStamp.physicalMillis(PdClient.await(pd.tso()));
    return TimeStamp.physicalMillis(lock.getLockVersion()) + ttlMillis < now;
  }

  private CheckTxnStatusResponse check(LockInfo lock, long callerStartTs, boolean forceSync) {
    byte[] primary = lock.getPrimaryLock().toByteArray();
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    while (true) {
      long now = PdClient.await(pd.tso());
      boolean mayRollBack =
          TimeStamp.physicalMillis(lock.getLockVersion()) + lock.getLockTtl()
              < TimeStamp.physicalMillis(now);
      CheckTxnStatusResponse response =
          requests
              .send(
                  primary,
                  Rpc.CHECK_TXN_STATUS,
                  context ->
                      CheckTxnStatusRequest.newBuilder()
                          .setContext(context)
                          .setPrimaryKey(lock.getPrimaryLock())
                          .setLockTs(lock.getLockVersion())
                          .setCallerStartTs(callerStartTs)
                          .setCurrentTs(now)
                          .setRollbackIfNotExist(mayRollBack)
                          .setForceSyncCommit(forceSync)
                          .setVerifyIsPrimary(true)
                          .setResolvingPessimisticLock(lock.getLockType() == Op.PessimisticLock)
                          .build(),
                  backoff)
              .value();
      if (!response.hasError()) {
        return response;
      }
      if (response.getError().hasPrimaryMismatch() && lock.getLockType() == Op.PessimisticLock) {
        // The transaction gave up on this lock and chose another primary: the lock can go.
        return CheckTxnStatusResponse.getDefaultInstance();
      }
      if (!response.getError().hasTxnNotFound()) {
        throw KeyErrors.toException(response.getError());
      }
      backoff.pause("the primary lock has not been written yet");
    }
  }

  /** When a transaction was committed, by its primary; nothing while it is not. Changes nothing. */
  OptionalLong commitOf(byte[] primary, long startTs, Backoff backoff) {
    ByteString key = UnsafeByteOperations.unsafeWrap(primary);
    CheckTxnStatusResponse status =
        requests
            .send(
                primary,
                Rpc.CHECK_TXN_STATUS,
                context ->
                    CheckTxnStatusRequest.newBuilder()
                        .setContext(context)
                        .setPrimaryKey(key)
                        .setLockTs(startTs)
                        .build(),
                backoff)
            .value();
    if (status.hasError() && !status.getError().hasTxnNotFound()) {
      throw KeyErrors.toException(status.getError());
    }
    return status.getCommitVersion() == 0
        ? OptionalLong.empty()
        : OptionalLong.of(status.getCommitVersion());
  }

  /**
   * The outcome of an async-commit transaction: its commit timestamp, nothing for a roll-back;
   * empty when it is no async-commit transaction after all.
   */
  private Optional<OptionalLong> checkSecondaries(LockInfo primary) {
    List<LockInfo> locks = new ArrayList<>(List.of(primary));
    List<Long> outcomes = new ArrayList<>();
    requests.sendToEach(
        primary.getSecondariesList(),
        Rpc.CHECK_SECONDARY_LOCKS,
        (context, keys) ->
            CheckSecondaryLocksRequest.newBuilder()
                .setContext(context)
                .addAllKeys(keys)
                .setStartVersion(primary.getLockVersion())
                .build(),
        (keys, response) -> {
          KeyErrors.check(response.getError());
          locks.addAll(response.getLocksList());
          if (response.getLocksCount() < keys.size()) {
            outcomes.add(response.getCommitTs());
          }
          return true;
        },
        requests.backoff(LIMIT_MILLIS));
    if (!outcomes.isEmpty()) {
      long commitTs = outcomes.stream().reduce(0L, LockResolver::maxUnsigned);
      return Optional.of(commitTs == 0 ? OptionalLong.empty() : OptionalLong.of(commitTs));
    }
    if (!locks.stream().allMatch(LockInfo::getUseAsyncCommit)) {
      return Optional.empty();
    }
    return Optional.of(
        OptionalLong.of(
            locks.stream()
                .mapToLong(LockInfo::getMinCommitTs)
                .reduce(0, LockResolver::maxUnsigned)));
  }

  /** Commits the lock at {@code commitTs}, or rolls it back for 0. */
  private void finish(LockInfo lock, long commitTs, Scope scope) {
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    if (lock.getLockType() == Op.PessimisticLock) {
      long forUpdateTs = lock.getLockForUpdateTs() == 0 ? TimeStamp.MAX : lock.getLockForUpdateTs();
      releasePessimistic(List.of(lock.getKey()), lock.getLockVersion(), forUpdateTs, backoff);
      return;
    }
    KeyErrors.check(
        requests
            .send(
                lock.getKey().toByteArray(),
                Rpc.RESOLVE_LOCK,
                context ->
                    ResolveLockRequest.newBuilder()
                        .setContext(context)
                        .setStartVersion(lock.getLockVersion())
                        .setCommitVersion(commitTs)
                        .addAllKeys(scope == Scope.KEY ? List.of(lock.getKey()) : List.of())
                        .build(),
                backoff)
            .value()
            .getError());
  }

  /** Removes a transaction's pessimistic locks from these keys, where it holds any. */
  void releasePessimistic(List<ByteString> keys, long startTs, long forUpdateTs, Backoff backoff) {
    requests.sendToEach(
        keys,
        Rpc.PESSIMISTIC_ROLLBACK,
        (context, some) ->
            PessimisticRollbackRequest.newBuilder()
                .setContext(context)
                .setStartVersion(startTs)
                .setForUpdateTs(forUpdateTs)
                .addAllKeys(some)
                .build(),
        (_, response) -> {
          response.getErrorsList().forEach(KeyErrors::check);
          return true;
        },
        backoff);
  }

  static long maxUnsigned(long a, long b) {
    return Long.compareUnsigned(a, b) >= 0 ? a : b;
  }
}
