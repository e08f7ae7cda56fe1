package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.Async;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Resolves other transactions' locks. The status of a transaction's primary key determines what
 * happens to a lock: it is committed or rolled back if the transaction has ended or expired, and
 * left alone otherwise. Thread-safe.
 */
public final class LockResolver {
  /** Groups the locks that share one status check. Pessimistic locks need a different check. */
  private record Owner(long startTs, ByteString primary, boolean pessimistic) {}

  private final Router router;
  private final StatusCheck statusCheck;

  /** Maps start ts to commit ts while this client commits a transaction's secondary keys. */
  private final Map<Long, Long> committing = new ConcurrentHashMap<>();

  public LockResolver(Router router) {
    this(router, new StatusCheck(router));
  }

  private LockResolver(Router router, StatusCheck statusCheck) {
    this.router = router;
    this.statusCheck = statusCheck;
  }

  /** Returns a resolver that treats every transaction as expired, for GC and flashback. */
  public static LockResolver ignoringTtls(Router router) {
    return new LockResolver(router, new StatusCheck(router, true));
  }

  /**
   * Resolves the locks that blocked a read, and completes when the read should be retried. Fails if
   * any error is not a lock.
   */
  CompletableFuture<Void> resolveForRead(
      List<KeyError> errors, LockBypass bypass, Backoff backoff) {
    return resolve(KeyErrors.extractLocks(errors, router.keyspace()), bypass, backoff)
        .thenCompose(liveLocks -> backOffIfLocked(liveLocks, backoff));
  }

  /**
   * Resolves the locks that blocked a read, for callers that send and retry the read themselves.
   *
   * @return the start timestamps of the transactions whose locks the read can ignore
   */
  public CompletableFuture<List<Long>> resolveForRead(
      List<KeyError> errors, long readTs, Backoff backoff) {
    LockBypass bypass = new LockBypass(readTs);
    return completedFuture(errors)
        .thenCompose(locks -> resolveForRead(locks, bypass, backoff))
        .thenApply(done -> bypass.ignorableTxns());
  }

  /** Resolves the locks of finished or expired transactions, and yields the locks of live ones. */
  CompletableFuture<List<LockInfo>> resolveForWrite(List<KeyError> errors, Backoff backoff) {
    return resolve(KeyErrors.extractLocks(errors, router.keyspace()), new LockBypass(0), backoff);
  }

  CompletableFuture<Void> backOffIfLocked(List<LockInfo> liveLocks, Backoff backoff) {
    return liveLocks.isEmpty()
        ? completedFuture(null)
        : backoff.pauseForLock(
            KeyErrors.describe(liveLocks.get(0), router.keyspace()),
            router.keyspace().userKey(liveLocks.get(0).getKey()));
  }

  /**
   * Remembers the commit ts while the secondary keys are being committed, so that this client's
   * later transactions can get past their locks without a status check.
   */
  void cacheCommitTsUntil(CompletableFuture<?> secondaries, long startTs, long commitTs) {
    committing.put(startTs, commitTs);
    Async.whenComplete(secondaries, (done, failure) -> committing.remove(startTs));
  }

  /** Resolves locks or pushes their min_commit_ts, and yields those that still block the caller. */
  CompletableFuture<List<LockInfo>> resolve(
      List<LockInfo> locks, LockBypass bypass, Backoff backoff) {
    Map<Owner, List<LockInfo>> byOwner = new LinkedHashMap<>();
    for (LockInfo lock : locks) {
      Owner owner = new Owner(lock.getLockVersion(), lock.getPrimaryLock(), isPessimistic(lock));
      byOwner.computeIfAbsent(owner, key -> new ArrayList<>()).add(lock);
    }
    List<LockInfo> liveLocks = new ArrayList<>();
    CompletableFuture<Void> all = completedFuture(null);
    for (List<LockInfo> ownerLocks : byOwner.values()) {
      all =
          all.thenCompose(previous -> resolveOwnerLocks(ownerLocks, bypass, backoff))
              .thenAccept(resolved -> liveLocks.addAll(resolved ? List.of() : ownerLocks));
    }
    return all.thenApply(done -> liveLocks);
  }

  /** Resolves the locks of one owner, and yields whether they no longer block the caller. */
  private CompletableFuture<Boolean> resolveOwnerLocks(
      List<LockInfo> locks, LockBypass bypass, Backoff backoff) {
    long startTs = locks.get(0).getLockVersion();
    Long ownCommitTs = committing.get(startTs);
    if (ownCommitTs != null && bypass.readTs() != 0 && !bypass.contains(startTs)) {
      bypass.onEnded(startTs, ownCommitTs);
      return completedFuture(true);
    }
    CompletableFuture<TxnStatus> statusFuture =
        ownCommitTs != null
            ? completedFuture(new TxnStatus.Ended(ownCommitTs))
            : statusCheck.getStatus(locks.get(0), bypass.readTs(), backoff);
    return statusFuture.thenCompose(status -> {
      if (status instanceof TxnStatus.Ended ended) {
        if (!isPessimistic(locks.get(0))) {
          bypass.onEnded(startTs, ended.commitTs());
        }
        return commitOrRollBack(locks, ended.commitTs(), backoff).thenApply(done -> true);
      }
      boolean pushed = ((TxnStatus.Alive) status).pushed();
      if (pushed) {
        bypass.onPushed(startTs);
      }
      return completedFuture(pushed);
    });
  }

  /**
   * If the lock's transaction has ended or expired, resolves all of its locks in the lock's region.
   *
   * @return false if the transaction is alive, in which case it is left untouched
   */
  public CompletableFuture<Boolean> resolveRegion(LockInfo lock, Backoff backoff) {
    return statusCheck
        .getStatus(lock, 0, backoff)
        .thenCompose(status -> {
          if (!(status instanceof TxnStatus.Ended ended)) {
            return completedFuture(false);
          }
          if (isPessimistic(lock)) {
            return commitOrRollBack(List.of(lock), 0, backoff).thenApply(done -> true);
          }
          return router
              .send(
                  lock.getKey().toByteArray(),
                  Rpc.RESOLVE_LOCK,
                  context -> StatusCheck.resolveRequest(context, lock, ended.commitTs(), List.of()),
                  backoff)
              .thenApply(response -> {
                KeyErrors.check(response.getError(), router.keyspace());
                return true;
              });
        });
  }

  /** Commits the locks of one owner at {@code commitTs}, or rolls them back if it is 0. */
  private CompletableFuture<Void> commitOrRollBack(
      List<LockInfo> locks, long commitTs, Backoff backoff) {
    LockInfo first = locks.get(0);
    List<ByteString> keys =
        locks.stream()
            .map(LockInfo::getKey)
            .distinct()
            .sorted(ByteString.unsignedLexicographicalComparator())
            .toList();
    if (!isPessimistic(first)) {
      return statusCheck.commitOrRollBack(first, keys, commitTs, backoff);
    }
    // A newer lock of the same transaction may have replaced one of these, and must stay.
    long forUpdateTs = locks.stream().mapToLong(LockInfo::getLockForUpdateTs).max().orElseThrow();
    return releasePessimistic(
        keys, first.getLockVersion(), forUpdateTs == 0 ? TimeStamp.MAX : forUpdateTs, backoff);
  }

  /** Removes a transaction's pessimistic locks from these keys, where it holds any. */
  CompletableFuture<Void> releasePessimistic(
      List<ByteString> keys, long startTs, long forUpdateTs, Backoff backoff) {
    return Fanout.ofKeys(router)
        .send(
            keys,
            Rpc.PESSIMISTIC_ROLLBACK,
            (context, batch) ->
                PessimisticRollbackRequest.newBuilder()
                    .setContext(context)
                    .setStartVersion(startTs)
                    .setForUpdateTs(forUpdateTs)
                    .addAllKeys(batch)
                    .build(),
            (batch, response) ->
                response.getErrorsList().forEach(e -> KeyErrors.check(e, router.keyspace())),
            backoff);
  }

  static boolean isPessimistic(LockInfo lock) {
    return lock.getLockType() == Op.PessimisticLock;
  }
}
