package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Action;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksResponse;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.txn.storage.TxnKv;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The RPCs with which a simulated client commits transactions and resolves locks. */
final class TxnCalls {
  private static final long LOCK_WAIT_NANOS = 500 * World.MILLI;
  private static final int MAX_TS_READ_ONE_IN = 12;

  /** The refusal of a rollback after the commit. TiKV wraps it in the errors of its layers. */
  private static final Pattern COMMITTED = Pattern.compile("(^|Mvcc\\(Error\\()Committed \\{");

  /** Thrown when the client times out and does not know the outcome. */
  static final class TimedOut extends RuntimeException {
    TimedOut() {
      super("timed out", null, false, false);
    }
  }

  /** Thrown when the transaction can no longer commit. */
  static final class TxnAborted extends RuntimeException {
    TxnAborted(String reason) {
      super(reason, null, false, false);
    }
  }

  private final World world;
  private final Fiber self;

  TxnCalls(World world, Fiber self) {
    this.world = world;
    this.self = self;
  }

  /** Reads a key, often by replica read, and sometimes after a read at the maximum timestamp. */
  Optional<String> get(String key, long timestamp, long untilNanos) {
    if (world.chance(MAX_TS_READ_ONE_IN)) {
      read(key, TimeStamp.MAX, true, untilNanos);
    }
    boolean anyReplica = world.chance(2);
    while (true) {
      GetResponse response = read(key, timestamp, anyReplica, untilNanos);
      if (!response.hasError()) {
        return response.getNotFound()
            ? Optional.empty()
            : Optional.of(Latin1.text(response.getValue()));
      }
      if (!response.getError().hasLocked()) {
        throw new IllegalStateException("a read failed: " + response);
      }
      resolve(response.getError().getLocked(), untilNanos);
    }
  }

  private GetResponse read(String key, long timestamp, boolean anyReplica, long untilNanos) {
    return call(
        key,
        untilNanos,
        (txn, context) -> {
          if (anyReplica) {
            world.probes.hit(
                TimeStamp.isMax(timestamp) ? "replica read of the newest version" : "replica read");
          }
          return txn.get(
              GetRequest.newBuilder()
                  .setContext(context.toBuilder().setReplicaRead(anyReplica))
                  .setKey(Latin1.toByteString(key))
                  .setVersion(timestamp)
                  .build());
        },
        r -> r.hasRegionError() ? r.getRegionError() : null);
  }

  /** Whether all of these keys are in one region, according to PD. */
  boolean inOneRegion(Collection<String> keys) {
    Set<Long> regions = new HashSet<>();
    for (String key : keys) {
      RegionInfo region = world.locate(regionKey(key));
      if (region == null) {
        return false;
      }
      regions.add(region.id());
    }
    return regions.size() == 1;
  }

  /**
   * Prewrites keys of one region, retrying until there is a response, which may have key errors.
   */
  PrewriteResponse prewrite(PrewriteRequest request, long untilNanos) {
    return call(
        Latin1.text(request.getMutations(0).getKey()),
        untilNanos,
        (txn, context) -> txn.prewrite(request.toBuilder().setContext(context).build()),
        r -> r.hasRegionError() ? r.getRegionError() : null);
  }

  /**
   * Makes one prewrite attempt. On failure, backs off and returns null.
   *
   * @throws TimedOut after the deadline
   */
  @Nullable PrewriteResponse tryPrewrite(PrewriteRequest request, long untilNanos) {
    if (world.now() >= untilNanos) {
      throw new TimedOut();
    }
    return world.callTxnOnce(
        self,
        regionKey(Latin1.text(request.getMutations(0).getKey())),
        (txn, context) -> txn.prewrite(request.toBuilder().setContext(context).build()),
        r -> r.hasRegionError() ? r.getRegionError() : null);
  }

  /** Commits one key, and returns its error, or null on success. */
  @Nullable KeyError commit(String key, long startTs, long commitTs, long untilNanos) {
    CommitResponse response =
        call(
            key,
            untilNanos,
            (txn, context) ->
                txn.commit(
                    CommitRequest.newBuilder()
                        .setContext(context)
                        .addKeys(Latin1.toByteString(key))
                        .setStartVersion(startTs)
                        .setCommitVersion(commitTs)
                        .build()),
            r -> r.hasRegionError() ? r.getRegionError() : null);
    return response.hasError() ? response.getError() : null;
  }

  /** Rolls back one key of a transaction that never tried to commit. */
  void rollBack(String key, long startTs, long untilNanos) {
    BatchRollbackResponse response =
        call(
            key,
            untilNanos,
            (txn, context) ->
                txn.batchRollback(
                    BatchRollbackRequest.newBuilder()
                        .setContext(context)
                        .addKeys(Latin1.toByteString(key))
                        .setStartVersion(startTs)
                        .build()),
            r -> r.hasRegionError() ? r.getRegionError() : null);
    if (response.hasError()) {
      throw new IllegalStateException("a rollback failed: " + response);
    }
  }

  /** Returns a transaction's commit ts according to its primary, or 0. Has no side effects. */
  long queryCommitTs(String primary, long startTs, long untilNanos) {
    CheckTxnStatusResponse status = checkTxnStatus(statusRequest(primary, startTs), untilNanos);
    return status.hasError() ? 0 : status.getCommitVersion();
  }

  /** Resolves every lock on a key that is not newer than {@code maxTs}. */
  void resolveAll(String key, long maxTs, long untilNanos) {
    while (true) {
      ScanLockResponse response =
          call(
              key,
              untilNanos,
              (txn, context) ->
                  txn.scanLock(
                      ScanLockRequest.newBuilder()
                          .setContext(context)
                          .setMaxVersion(maxTs)
                          .setStartKey(Latin1.toByteString(key))
                          .setEndKey(Latin1.toByteString(key + '\0'))
                          .build()),
              r -> r.hasRegionError() ? r.getRegionError() : null);
      if (response.hasError()) {
        resolve(response.getError().getLocked(), untilNanos);
      } else if (response.getLocksCount() == 0) {
        return;
      } else {
        resolve(response.getLocks(0), untilNanos);
      }
    }
  }

  /** Returns a transaction's commit ts, or rolls it back and returns 0. */
  long settle(String primary, long startTs, long untilNanos) {
    while (true) {
      CheckTxnStatusResponse status = status(primary, startTs, TimeStamp.MAX, false, untilNanos);
      if (status.getLockTtl() == 0) {
        return status.getCommitVersion();
      }
      resolveAsyncCommit(status.getLockInfo(), untilNanos);
    }
  }

  private static CheckTxnStatusRequest.Builder statusRequest(String primary, long startTs) {
    return CheckTxnStatusRequest.newBuilder()
        .setPrimaryKey(Latin1.toByteString(primary))
        .setLockTs(startTs);
  }

  private CheckTxnStatusResponse checkTxnStatus(
      CheckTxnStatusRequest.Builder request, long untilNanos) {
    return call(
        Latin1.text(request.getPrimaryKey()),
        untilNanos,
        (txn, context) -> txn.checkTxnStatus(request.setContext(context).build()),
        r -> r.hasRegionError() ? r.getRegionError() : null);
  }

  private CheckTxnStatusResponse status(
      String primary, long startTs, long currentTs, boolean forceSyncCommit, long untilNanos) {
    CheckTxnStatusResponse response =
        checkTxnStatus(
            statusRequest(primary, startTs)
                .setCurrentTs(currentTs)
                .setForceSyncCommit(forceSyncCommit)
                .setRollbackIfNotExist(true),
            untilNanos);
    LockInfo onPrimary = response.getError().getPrimaryMismatch().getLockInfo();
    if (onPrimary.getSharedLockInfosCount() > 0) {
      // TiKV reports no status until other transactions have released their shared locks.
      resolve(onPrimary, untilNanos);
      return status(primary, startTs, currentTs, forceSyncCommit, untilNanos);
    }
    if (response.hasError()) {
      throw new IllegalStateException("cannot check a transaction's status: " + response);
    }
    return response;
  }

  /**
   * Resolves a lock and returns true if its transaction has ended or expired; otherwise backs off.
   */
  boolean resolve(LockInfo lock, long untilNanos) {
    if (world.now() >= untilNanos) {
      throw new TimedOut();
    }
    if (lock.getSharedLockInfosCount() > 0) {
      return lock.getSharedLockInfosList().stream().allMatch(holder -> resolve(holder, untilNanos));
    }
    long current = world.timestamp();
    String primary = Latin1.text(lock.getPrimaryLock());
    CheckTxnStatusResponse status =
        status(primary, lock.getLockVersion(), current, false, untilNanos);
    if (status.getLockTtl() == 0 && lock.getLockType() == Op.PessimisticLock) {
      pessimisticRollback(lock, untilNanos);
      return true;
    }
    if (status.getLockTtl() == 0) {
      resolveLock(lock, status.getCommitVersion(), untilNanos);
      return true;
    }
    boolean expired =
        TimeStamp.physicalMillis(lock.getLockVersion()) + status.getLockTtl()
            < TimeStamp.physicalMillis(current);
    if (expired && status.getLockInfo().getUseAsyncCommit()) {
      resolveAsyncCommit(status.getLockInfo(), untilNanos);
      return true;
    }
    self.sleep(LOCK_WAIT_NANOS);
    return false;
  }

  /**
   * Resolves the lock that blocked a write.
   *
   * @throws TxnAborted for any other error
   */
  void resolveConflict(KeyError error, long untilNanos) {
    if (!error.hasLocked()) {
      if (error.hasConflict()) {
        world.probes.hit("write conflict");
      }
      throw new TxnAborted(error.toString());
    }
    resolve(error.getLocked(), untilNanos);
  }

  /**
   * Tries to push the lock's min_commit_ts, and returns whether its transaction will now commit
   * after the reader's snapshot.
   */
  boolean push(LockInfo lock, long readTs, long untilNanos) {
    CheckTxnStatusRequest.Builder request =
        statusRequest(Latin1.text(lock.getPrimaryLock()), lock.getLockVersion())
            .setCallerStartTs(readTs)
            .setCurrentTs(world.timestamp());
    return lock.getMinCommitTs() != 0
        && !lock.getUseAsyncCommit()
        && checkTxnStatus(request, untilNanos).getAction() == Action.MinCommitTSPushed;
  }

  private void pessimisticRollback(LockInfo lock, long untilNanos) {
    PessimisticRollbackRequest.Builder request =
        PessimisticRollbackRequest.newBuilder()
            .setStartVersion(lock.getLockVersion())
            .setForUpdateTs(TimeStamp.MAX)
            .addKeys(lock.getKey());
    call(
        Latin1.text(lock.getKey()),
        untilNanos,
        (txn, context) -> txn.pessimisticRollback(request.setContext(context).build()),
        r -> r.hasRegionError() ? r.getRegionError() : null);
  }

  /**
   * Resolves an abandoned async commit, which is committed if all its locks exist. A key without a
   * lock is rolled back. If a lock shows a fallback to 2PC, the primary decides instead.
   */
  private void resolveAsyncCommit(LockInfo primary, long untilNanos) {
    long startTs = primary.getLockVersion();
    long commitTs = primary.getMinCommitTs();
    for (ByteString key : primary.getSecondariesList()) {
      CheckSecondaryLocksResponse response =
          call(
              Latin1.text(key),
              untilNanos,
              (txn, context) ->
                  txn.checkSecondaryLocks(
                      CheckSecondaryLocksRequest.newBuilder()
                          .setContext(context)
                          .addKeys(key)
                          .setStartVersion(startTs)
                          .build()),
              r -> r.hasRegionError() ? r.getRegionError() : null);
      if (response.hasError()) {
        throw new IllegalStateException("cannot check a secondary: " + response);
      }
      if (response.getLocksCount() == 0) {
        commitTs = response.getCommitTs();
        break;
      }
      if (!response.getLocks(0).getUseAsyncCommit()) {
        status(Latin1.text(primary.getKey()), startTs, TimeStamp.MAX, true, untilNanos);
        return;
      }
      commitTs = Math.max(commitTs, response.getLocks(0).getMinCommitTs());
    }
    world.probes.hit(
        commitTs > 0 ? "async commit found committed" : "async commit found incomplete");
    resolveLock(primary, commitTs, untilNanos);
    for (ByteString key : primary.getSecondariesList()) {
      resolveLock(primary.toBuilder().setKey(key).build(), commitTs, untilNanos);
    }
  }

  /**
   * Commits the lock, or rolls it back if {@code commitTs} is 0.
   *
   * <p>A slow client may try to resolve a lock that is long gone. If one of the transaction's keys
   * was a deletion that GC has since removed, the client infers the wrong outcome, or finds neither
   * lock nor commit. Its request then fails, and it reads again. So does a client that met the lock
   * of a flashback on TiKV, whose primary key does not exist.
   */
  private void resolveLock(LockInfo lock, long commitTs, long untilNanos) {
    world.probes.hit(commitTs > 0 ? "lock resolved by commit" : "lock resolved by rollback");
    ResolveLockResponse resolved =
        call(
            Latin1.text(lock.getKey()),
            untilNanos,
            (txn, context) ->
                txn.resolveLock(
                    ResolveLockRequest.newBuilder()
                        .setContext(context)
                        .setStartVersion(lock.getLockVersion())
                        .setCommitVersion(commitTs)
                        .addKeys(lock.getKey())
                        .build()),
            r -> r.hasRegionError() ? r.getRegionError() : null);
    KeyError error = resolved.getError();
    boolean alreadyResolved =
        commitTs == 0 ? COMMITTED.matcher(error.getAbort()).find() : error.hasTxnLockNotFound();
    if (resolved.hasError() && !alreadyResolved) {
      throw new IllegalStateException("a lock could not be resolved: " + resolved);
    }
  }

  private static byte[] regionKey(String key) {
    return KeyCodec.encode(Latin1.bytes(key));
  }

  /**
   * Calls the leader of a key's region until it responds.
   *
   * @throws TimedOut at the deadline
   */
  <R> R call(
      String key,
      long untilNanos,
      BiFunction<TxnKv, Context, CompletionStage<R>> request,
      Function<R, @Nullable Error> regionError) {
    while (world.now() < untilNanos) {
      R response = world.callTxnOnce(self, regionKey(key), request, regionError);
      if (response != null) {
        return response;
      }
    }
    throw new TimedOut();
  }
}
