package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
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
 * <p>Operations run one after another in the order of their calls, so only one touches the state at
 * a time.
 */
final class PessimisticLocks {
  /** How long a store may keep a request waiting before the client checks on the lock's owner. */
  private static final long WAIT_MILLIS = 1_000;

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final TxnContext txn;
  private final Heartbeat heartbeat;
  private final Map<ByteString, Optional<ByteString>> held = new HashMap<>();

  /** Keys whose request went unanswered, and which may be locked all the same. */
  private final Set<ByteString> maybeHeld = new HashSet<>();

  private @Nullable ByteString primary;
  private long forUpdateTs;
  private long requestNanos;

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

  /** The latest committed value of each locked key. */
  Map<ByteString, Optional<ByteString>> held() {
    return held;
  }

  @Nullable ByteString primary() {
    return primary;
  }

  /** 0 if no key is locked. */
  long forUpdateTs() {
    return held.isEmpty() ? 0 : forUpdateTs;
  }

  /** Locks keys in key order, so that two calls cannot deadlock. Part of an enqueued operation. */
  CompletableFuture<Void> acquire(Collection<ByteString> keys) {
    List<ByteString> missing =
        keys.stream().filter(key -> !held.containsKey(key)).distinct().sorted(ORDER).toList();
    Backoff backoff = txn.backoff();
    return Fanout.ofKeys(txn.router())
        .sequential()
        .run(missing, backoff, this::lock)
        .exceptionallyCompose(failure -> {
          if (backoff.undetermined()) {
            maybeHeld.addAll(missing);
          }
          return failedFuture(Committer.notCommitted(failure));
        });
  }

  private CompletableFuture<Boolean> lock(Route route, List<ByteString> keys, Backoff backoff) {
    return txn.cluster()
        .timestamp(backoff)
        .thenCompose(now -> {
          forUpdateTs = Math.max(forUpdateTs, now);
          requestNanos = txn.nowNanos();
          return txn.router()
              .attempt(route, Rpc.PESSIMISTIC_LOCK, c -> request(c, keys, backoff), backoff);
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
            // Half of what is left, so that a timeout can name the lock's owner.
            .setWaitTimeout(Math.max(1, Math.min(WAIT_MILLIS, backoff.remainingMillis() / 2)))
            .setReturnValues(true)
            // The prewrite inherits this, and a validator's locks must not be pushed.
            .setMinCommitTs(txn.settings().serializable() ? 0 : forUpdateTs + 1);
    keys.forEach(
        key -> request.addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(key)));
    return request.build();
  }

  private CompletableFuture<Boolean> onResponse(
      List<ByteString> keys, PessimisticLockResponse response, Backoff backoff) {
    if (response.getErrorsCount() == 0) {
      for (int i = 0; i < keys.size(); i++) {
        held.put(
            keys.get(i),
            response.getNotFounds(i) ? Optional.empty() : Optional.of(response.getValues(i)));
      }
      if (primary == null) {
        primary = keys.get(0);
        heartbeat.start(primary, requestNanos);
      }
      return completedFuture(true);
    }
    KeyError error = response.getErrors(0);
    if (error.hasConflict() && !KeyErrors.isRolledBack(error)) {
      // Another transaction has committed meanwhile: lock its version instead.
      forUpdateTs = Math.max(forUpdateTs, error.getConflict().getConflictCommitTs());
      return completedFuture(false);
    }
    return txn.resolver()
        .resolveForWrite(response.getErrorsList(), backoff)
        .thenCompose(alive -> txn.resolver().waitFor(alive, backoff))
        .thenApply(again -> false);
  }

  /**
   * Releases locks that may have been granted without a response. Part of an enqueued operation.
   */
  CompletableFuture<Void> releaseUnconfirmed() {
    maybeHeld.removeAll(held.keySet());
    return maybeHeld.isEmpty() ? completedFuture(null) : release(maybeHeld, txn.backoff());
  }

  /** Part of an enqueued operation. */
  CompletableFuture<Void> releaseAll(Backoff backoff) {
    maybeHeld.addAll(held.keySet());
    return release(maybeHeld, backoff);
  }

  private CompletableFuture<Void> release(Set<ByteString> keys, Backoff backoff) {
    return txn.resolver()
        .releasePessimistic(
            keys.stream().sorted(ORDER).toList(), txn.startTs(), forUpdateTs, backoff);
  }
}
