package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The first phase of a commit: locks all keys, region by region in parallel. It asks for 1PC when
 * all keys fit one request, and for async commit when the primary lock can list them all. A store
 * may decline either, and the transaction then falls back to 2PC.
 *
 * <p>With 1PC and async commit, the store chooses a commit ts above every read that it has served,
 * and such a read may have used a timestamp ahead of the TSO. Each request therefore caps the
 * commit ts at {@link #COMMIT_WINDOW} from now.
 *
 * <p>A transaction that validates its reads uses neither mode, because both would commit it before
 * the validation. Its locks also have no min_commit_ts, so readers wait for them instead of pushing
 * them. Each push would force another validation, and a steady stream of readers would starve the
 * transaction.
 *
 * <p>Used once. Responses arrive on any thread, so the mutable state is guarded by {@code this}.
 */
final class Prewriter {
  /** client-go's limits on the keys that an async commit lists in its primary lock. */
  private static final int MAX_ASYNC_KEYS = 256;

  private static final int MAX_ASYNC_KEY_BYTES = 4096;

  /**
   * A prewrite that takes longer than this falls back to 2PC. It also bounds how long a commit
   * waits for the TSO.
   */
  static final Duration COMMIT_WINDOW = Duration.ofSeconds(1);

  private final TxnContext txn;
  private final List<Mutation> mutations;
  private final ByteString primary;
  private final PessimisticLocks locks;
  private final Set<ByteString> protectedByLocks;
  private final boolean needsReadValidation;
  private final boolean mayUseOnePc;
  private boolean async;
  private boolean onePcUndetermined;
  private boolean undetermined;
  private boolean mayHaveLocked;
  private long minCommitTs;
  private long onePcCommitTs;

  /** The physical time of a recent timestamp, and the monotonic time at which it arrived. */
  private long tsoMillis;

  private long tsoNanos;

  /** An upper bound on the min_commit_ts of locks that a store wrote before falling back to 2PC. */
  private long fallbackTs;

  /**
   * @param protectedByLocks the keys that need no check for versions after the start ts
   * @param needsReadValidation whether reads are validated between the prewrite and the commit
   */
  Prewriter(
      TxnContext txn,
      List<Mutation> mutations,
      ByteString primary,
      PessimisticLocks locks,
      Set<ByteString> protectedByLocks,
      boolean needsReadValidation) {
    this.txn = txn;
    this.mutations = mutations;
    this.primary = primary;
    this.locks = locks;
    this.protectedByLocks = protectedByLocks;
    this.needsReadValidation = needsReadValidation;
    this.mayUseOnePc = !needsReadValidation && txn.settings().onePc();
    this.async =
        !needsReadValidation
            && txn.settings().asyncCommit()
            && mutations.size() <= MAX_ASYNC_KEYS
            && mutations.stream().mapToInt(m -> m.getKey().size()).sum() <= MAX_ASYNC_KEY_BYTES;
  }

  ByteString primary() {
    return primary;
  }

  boolean needsReadValidation() {
    return needsReadValidation;
  }

  List<ByteString> keys() {
    return mutations.stream().map(Mutation::getKey).toList();
  }

  /** Returns the commit ts if a single request has committed everything; otherwise 0. */
  synchronized long onePcCommitTs() {
    return onePcCommitTs;
  }

  /** Returns the commit ts if the prewrites have committed the transaction; otherwise 0. */
  synchronized long asyncCommitTs() {
    return async ? minCommitTs : 0;
  }

  /**
   * Returns the least commit ts that all locks accept in 2PC, unless a reader pushes the primary.
   */
  synchronized long twoPcMinCommitTs() {
    return Math.max(minCommitTs, fallbackTs);
  }

  /** Returns whether a prewrite that could commit the transaction went unanswered. */
  synchronized boolean isUndetermined() {
    return undetermined;
  }

  /** Returns whether a 1PC request went unanswered. */
  synchronized boolean isOnePcUndetermined() {
    return onePcUndetermined;
  }

  /** Returns whether there may be locks to roll back. A rejected prewrite writes nothing. */
  synchronized boolean mayHoldLocks() {
    return mayHaveLocked || !locks.held().isEmpty();
  }

  CompletableFuture<Void> run() {
    Backoff backoff = txn.backoff();
    // A fresh timestamp orders this commit after all commits that were acknowledged before it
    // began.
    CompletableFuture<Long> timestampFuture =
        async || mayUseOnePc
            ? txn.cluster().timestamp(backoff)
            : completedFuture(txn.startTs() + 1);
    return timestampFuture.thenCompose(timestamp -> {
      begin(timestamp);
      return Fanout.of(txn.router(), m -> m.getKey().toByteArray(), Mutation::getSerializedSize)
          .run(mutations, backoff, this::prewrite);
    });
  }

  private synchronized void begin(long timestamp) {
    minCommitTs = Math.max(timestamp, locks.forUpdateTs() + 1);
    tsoMillis = TimeStamp.physicalMillis(timestamp);
    tsoNanos = txn.nowNanos();
  }

  private synchronized long maxCommitTs() {
    long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(txn.nowNanos() - tsoNanos);
    return TimeStamp.compose(tsoMillis + elapsedMillis + COMMIT_WINDOW.toMillis(), 0);
  }

  private CompletableFuture<Boolean> prewrite(Route route, List<Mutation> batch, Backoff backoff) {
    boolean onePc = mayUseOnePc && batch.size() == mutations.size();
    PrewriteRequest.Builder request = request(batch).setTryOnePc(onePc);
    if (onePc || request.getUseAsyncCommit()) {
      request.setMaxCommitTs(maxCommitTs());
    }
    boolean retry = backoff.isUndetermined();
    return txn.router()
        .attempt(
            route,
            Rpc.PREWRITE,
            c ->
                request
                    .setContext(retry ? c.toBuilder().setIsRetryRequest(true).build() : c)
                    .build(),
            backoff)
        .whenComplete((response, failure) -> {
          if (backoff.isUndetermined()) {
            onUnanswered(request);
          }
        })
        .thenCompose(response -> {
          if (response.isEmpty()) {
            return completedFuture(false);
          }
          if (response.get().getErrorsCount() > 0) {
            return onKeyErrors(response.get().getErrorsList(), batch, backoff);
          }
          onSuccess(request, response.get());
          return completedFuture(true);
        });
  }

  private synchronized PrewriteRequest.Builder request(List<Mutation> batch) {
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .addAllMutations(batch)
            .setPrimaryLock(primary)
            .setStartVersion(txn.startTs())
            .setLockTtl(txn.lockTtlMillis())
            .setTxnSize(mutations.size())
            .setForUpdateTs(locks.forUpdateTs())
            .setMinCommitTs(needsReadValidation ? 0 : minCommitTs)
            .setUseAsyncCommit(async);
    for (Mutation mutation : batch) {
      if (async && mutation.getKey().equals(primary)) {
        keys().stream().filter(key -> !key.equals(primary)).forEach(request::addSecondaries);
      }
      Long expectedForUpdateTs = locks.lockForUpdateTs(mutation.getKey());
      if (expectedForUpdateTs != null) {
        request
            .addForUpdateTsConstraintsBuilder()
            .setIndex(request.getPessimisticActionsCount())
            .setExpectedForUpdateTs(expectedForUpdateTs);
      }
      if (locks.forUpdateTs() != 0) {
        request.addPessimisticActions(
            protectedByLocks.contains(mutation.getKey())
                ? PessimisticAction.DO_PESSIMISTIC_CHECK
                : PessimisticAction.DO_CONSTRAINT_CHECK);
      }
    }
    return request;
  }

  private synchronized void onUnanswered(PrewriteRequest.Builder request) {
    mayHaveLocked = true;
    onePcUndetermined |= request.getTryOnePc();
    undetermined |= request.getTryOnePc() || request.getUseAsyncCommit();
    fallbackTs = Math.max(fallbackTs, request.getMaxCommitTs());
  }

  private synchronized void onSuccess(PrewriteRequest.Builder request, PrewriteResponse response) {
    mayHaveLocked = true;
    if (request.getTryOnePc()) {
      // If a retry finds that its earlier attempt committed, the store may return the commit ts in
      // min_commit_ts.
      onePcCommitTs =
          response.getOnePcCommitTs() != 0
              ? response.getOnePcCommitTs()
              : response.getMinCommitTs();
    }
    async &= response.getMinCommitTs() != 0;
    minCommitTs = Math.max(minCommitTs, response.getMinCommitTs());
    if (response.getMinCommitTs() == 0 && request.getMutationsCount() > 1) {
      // The store may have fallen back after locking some of the keys, and does not report their
      // min_commit_ts.
      fallbackTs = Math.max(fallbackTs, request.getMaxCommitTs());
    }
  }

  /**
   * Handles the key errors of a prewrite by resolving locks, waiting or aborting. Stores do not
   * detect deadlocks between prewrites, and heartbeats would keep such a deadlock alive. So a
   * transaction that may hold locks waits only for older transactions that are themselves
   * committing, and otherwise aborts. It cannot abort while an earlier prewrite attempt may still
   * reach the store.
   */
  private CompletableFuture<Boolean> onKeyErrors(
      List<KeyError> errors, List<Mutation> batch, Backoff backoff) {
    if (backoff.isUndetermined()
        && isUndetermined()
        && errors.stream().anyMatch(this::mayRegainLock)) {
      throw new RequestException(
          Kind.UNDETERMINED, "a pessimistic lock was lost while a prewrite was in flight");
    }
    boolean holdsLocks = batch.size() < mutations.size() || !locks.held().isEmpty();
    return txn.resolver()
        .resolveForWrite(errors, backoff)
        .thenCompose(liveLocks -> {
          for (LockInfo lock : liveLocks) {
            boolean mayWait =
                lock.getLockVersion() < txn.startTs() && !LockResolver.isPessimistic(lock);
            if (holdsLocks && !mayWait && !backoff.isUndetermined()) {
              throw new RequestException(
                      Kind.CONFLICT, KeyErrors.describe(lock, txn.router().keyspace()))
                  .withKey(txn.router().keyspace().userKey(lock.getKey()));
            }
          }
          return txn.resolver().backOffIfLocked(liveLocks, backoff);
        })
        .thenApply(unused -> false);
  }

  /**
   * Returns whether an earlier prewrite that is still in flight could succeed despite this error.
   * That prewrite would amend the lost pessimistic lock if the lock that replaced it is also
   * removed, and would accept a lock that a delayed request has reacquired.
   */
  private boolean mayRegainLock(KeyError error) {
    return KeyErrors.isLockReplaced(error)
        || (KeyErrors.isLockLost(error) && locks.hasUnansweredLockRequest());
  }
}
