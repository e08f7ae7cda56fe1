package io.rutile.client.internal.txn;

import static io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock;
import static io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeNormal;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.ResponseLimit;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockKeyResult;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The pessimistic locks of one transaction, by request key, and the values that they returned. The
 * first key that is locked becomes the primary. A key is locked only once: if a failover has lost
 * its lock, locking it again could hide another transaction's write.
 *
 * <p>Locking is fair. A single-key request waits at the store, which hands the lock to the oldest
 * waiter together with the latest value (ForceLock). A multi-key request cannot use ForceLock, so
 * it is split around any contended key. A late duplicate of a ForceLock request can reacquire a
 * lost lock on top of a newer version, so the prewrite includes the expected for_update_ts of each
 * lock.
 *
 * <p>Operations run sequentially in call order, so only one accesses the state at a time.
 */
final class PessimisticLocks {
  /** How long a store may keep a request waiting before the client checks on the lock's owner. */
  private static final long MAX_WAIT_MILLIS = 1_000;

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final TxnContext txn;
  private final Heartbeat heartbeat;
  private final Map<ByteString, Optional<ByteString>> held = new HashMap<>();

  private final Map<ByteString, Long> forUpdateTsByKey = new HashMap<>();

  /** Keys whose lock request went unanswered, and which may therefore be locked. */
  private final Set<ByteString> maybeHeld = new HashSet<>();

  private @Nullable ByteString primary;
  private long forUpdateTs;
  private long requestNanos;
  private boolean hasUnansweredLockRequest;

  /** Completes, always normally, after the latest operation. Guarded by {@code this}. */
  private CompletableFuture<?> tail = completedFuture(null);

  PessimisticLocks(TxnContext txn, Heartbeat heartbeat) {
    this.txn = txn;
    this.heartbeat = heartbeat;
  }

  /** Runs an operation after all earlier ones. */
  synchronized <T> CompletableFuture<T> enqueue(Supplier<CompletableFuture<T>> operation) {
    CompletableFuture<T> result = tail.thenCompose(previous -> operation.get());
    tail = result.handle((value, failure) -> true);
    return result;
  }

  /** Returns the latest committed value of each locked key. */
  Map<ByteString, Optional<ByteString>> held() {
    return held;
  }

  /** Returns the for_update_ts of a key's lock; null if it is not held. */
  @Nullable Long lockForUpdateTs(ByteString key) {
    return forUpdateTsByKey.get(key);
  }

  /** Returns whether a lock request went unanswered, and so may still reach the store. */
  boolean hasUnansweredLockRequest() {
    return hasUnansweredLockRequest;
  }

  @Nullable ByteString primary() {
    return primary;
  }

  /** Returns the transaction's for_update_ts, or 0 if no key is locked. */
  long forUpdateTs() {
    return held.isEmpty() ? 0 : forUpdateTs;
  }

  /**
   * Locks keys in key order, so that two calls cannot deadlock. Call only from an operation passed
   * to {@link #enqueue}.
   */
  CompletableFuture<Void> acquire(Collection<ByteString> keys) {
    List<ByteString> missing =
        keys.stream().filter(key -> !held.containsKey(key)).distinct().sorted(ORDER).toList();
    Backoff backoff = txn.backoff();
    return lockInOrder(missing, backoff)
        .whenComplete((done, failure) -> hasUnansweredLockRequest |= backoff.isUndetermined())
        .exceptionallyCompose(failure -> {
          if (backoff.isUndetermined()) {
            maybeHeld.addAll(missing);
          }
          return failedFuture(Committer.toDefiniteFailure(failure));
        });
  }

  private CompletableFuture<Void> lockInOrder(List<ByteString> keys, Backoff backoff) {
    Fanout<ByteString> fanout = Fanout.ofKeys(txn.router()).sequential();
    return fanout.run(keys, backoff, ResponseLimit.withSplitOnOversize(fanout, this::lockBatch));
  }

  private CompletableFuture<Boolean> lockBatch(
      Route route, List<ByteString> keys, Backoff backoff) {
    if (keys.size() > 1 || !held.isEmpty()) {
      return lock(route, keys, backoff);
    }
    return txn.txns()
        .lockQueues()
        .admit(
            keys.get(0), backoff, () -> Fanout.ofKeys(txn.router()).run(keys, backoff, this::lock))
        .thenApply(done -> true);
  }

  private CompletableFuture<Boolean> lock(Route route, List<ByteString> keys, Backoff backoff) {
    return txn.cluster()
        .timestamp(backoff)
        .thenCompose(now -> {
          forUpdateTs = Math.max(forUpdateTs, now);
          requestNanos = txn.nowNanos();
          // The response for a single key cannot be split, so it needs no size limit, and retries
          // after a lock wait can keep using the BatchCommands stream.
          Rpc<PessimisticLockRequest, PessimisticLockResponse> rpc =
              keys.size() == 1
                  ? Rpc.PESSIMISTIC_LOCK
                  : ResponseLimit.forBatch(Rpc.PESSIMISTIC_LOCK, keys.size(), backoff);
          return txn.router().attempt(route, rpc, c -> request(c, keys, backoff), backoff);
        })
        .thenCompose(response ->
            response.isEmpty()
                ? completedFuture(false)
                : onResponse(keys, response.get(), backoff));
  }

  private PessimisticLockRequest request(Context context, List<ByteString> keys, Backoff backoff) {
    PessimisticLockRequest.Builder request =
        PessimisticLockRequest.newBuilder()
            .setContext(context)
            .setPrimaryLock(primary != null ? primary : keys.get(0))
            .setStartVersion(txn.startTs())
            .setForUpdateTs(forUpdateTs)
            .setLockTtl(txn.lockTtlMillis())
            .setIsFirstLock(held.isEmpty() && keys.size() == 1)
            // Wait at most half of the remaining time, so that a timeout error can name the lock's
            // owner.
            .setWaitTimeout(Math.max(1, Math.min(MAX_WAIT_MILLIS, backoff.remainingMillis() / 2)))
            .setWakeUpMode(keys.size() == 1 ? WakeUpModeForceLock : WakeUpModeNormal)
            .setReturnValues(true)
            // The prewrite inherits this value, and the locks of a transaction that validates its
            // reads must not be pushed.
            .setMinCommitTs(txn.settings().serializable() ? 0 : forUpdateTs + 1);
    keys.forEach(
        key -> request.addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(key)));
    return request.build();
  }

  private CompletableFuture<Boolean> onResponse(
      List<ByteString> keys, PessimisticLockResponse response, Backoff backoff) {
    if (response.getErrorsCount() == 0) {
      onLocked(keys, response);
      return completedFuture(true);
    }
    KeyError error = response.getErrors(0);
    int contended = KeyErrors.contendedKey(error).map(keys::indexOf).orElse(-1);
    if (contended >= 0) {
      txn.txns().lockQueues().reportWait(keys.get(contended), requestNanos);
    }
    return resolveLockErrors(response.getErrorsList(), backoff)
        .thenCompose(unused ->
            keys.size() > 1 && contended >= 0
                ? lockWithContendedKeyAlone(keys, contended, backoff).thenApply(done -> true)
                : completedFuture(false));
  }

  private void onLocked(List<ByteString> keys, PessimisticLockResponse response) {
    if (response.getResultsCount() > 0) {
      PessimisticLockKeyResult result = response.getResults(0);
      forUpdateTs = Math.max(forUpdateTs, result.getLockedWithConflictTs());
      recordLock(keys.get(0), result.getExistence(), result.getValue());
    } else {
      for (int i = 0; i < keys.size(); i++) {
        recordLock(keys.get(i), !response.getNotFounds(i), response.getValues(i));
      }
    }
    if (primary == null) {
      primary = keys.get(0);
      heartbeat.start(primary, requestNanos);
    }
    if (response.getExecDetailsV2().getWriteDetail().getPessimisticLockWaitNanos() > 0) {
      txn.txns().lockQueues().reportWait(keys.get(0), requestNanos);
    }
  }

  private void recordLock(ByteString key, boolean exists, ByteString value) {
    held.put(key, exists ? Optional.of(value) : Optional.empty());
    forUpdateTsByKey.put(key, forUpdateTs);
  }

  /** Completes when a rejected lock request can be retried, and fails if a retry cannot succeed. */
  private CompletableFuture<Void> resolveLockErrors(List<KeyError> errors, Backoff backoff) {
    KeyError error = errors.get(0);
    if (error.hasConflict() && !KeyErrors.isRolledBack(error)) {
      // Another transaction has committed meanwhile: lock its version instead.
      forUpdateTs = Math.max(forUpdateTs, error.getConflict().getConflictCommitTs());
      return completedFuture(null);
    }
    return txn.resolver()
        .resolveForWrite(errors, backoff)
        .thenCompose(alive -> txn.resolver().backOffIfLocked(alive, backoff));
  }

  private CompletableFuture<Void> lockWithContendedKeyAlone(
      List<ByteString> keys, int contended, Backoff backoff) {
    return lockInOrder(keys.subList(0, contended), backoff)
        .thenCompose(done -> lockInOrder(keys.subList(contended, contended + 1), backoff))
        .thenCompose(done -> lockInOrder(keys.subList(contended + 1, keys.size()), backoff));
  }

  /**
   * Releases locks that may have been granted without a response. Call only from an operation
   * passed to {@link #enqueue}.
   */
  CompletableFuture<Void> releaseUnconfirmed() {
    maybeHeld.removeAll(held.keySet());
    return maybeHeld.isEmpty() ? completedFuture(null) : release(maybeHeld, txn.backoff());
  }

  /**
   * Releases all locks, confirmed or not. Call only from an operation passed to {@link #enqueue}.
   */
  CompletableFuture<Void> releaseAll(Backoff backoff) {
    maybeHeld.addAll(held.keySet());
    return release(maybeHeld, backoff);
  }

  /**
   * Releases the locks regardless of their for_update_ts, which is unknown for a lock that was
   * granted without a response.
   */
  private CompletableFuture<Void> release(Set<ByteString> keys, Backoff backoff) {
    return txn.resolver()
        .releasePessimistic(
            keys.stream().sorted(ORDER).toList(), txn.startTs(), TimeStamp.MAX, backoff);
  }
}
