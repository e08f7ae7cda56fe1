package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Cursor;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RegionCursor;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.ResponseLimit;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.route.ScanSpec;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.IsolationLevel;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.WriteConflict;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Validates the reads of a serializable transaction after its prewrite: checks that nothing it has
 * read changes between its start ts and a given commit ts, as specified in {@code
 * specs/Serializable.tla}. It sends two reads to each region that the transaction has read from:
 *
 * <ol>
 *   <li>A read at the commit ts raises {@code max_ts}, so that any later 1PC or async commit gets a
 *       higher commit ts. A later 2PC gets a higher commit ts anyway, and a new leader takes {@code
 *       max_ts} from the TSO.
 *   <li>An {@code RCCheckTS} read at the start ts fails on any lock and any newer record. Unlike a
 *       comparison of values, it detects a key that was changed and changed back, or inserted and
 *       deleted. It also fails on lock and rollback records and on versions above the commit ts,
 *       which causes an unnecessary retry.
 * </ol>
 *
 * <p>A lock is ignored if it can only commit above the commit ts. Otherwise, like a prewrite, the
 * validator waits if the lock's transaction is older, and aborts if it is younger. The aborted
 * transaction's rollback record is then below the younger transaction's start ts, so the younger
 * transaction can still commit.
 *
 * <p>Used once. Thread-safe.
 */
final class ReadValidator {
  /**
   * The maximum time to wait for older locks. A prewrite whose response was lost waits even for
   * younger locks, so an unbounded wait could deadlock.
   */
  private static final long LOCK_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int PARALLEL_RANGES = 16;

  private final TxnContext txn;
  private final Router router;
  private final long commitTs;
  private final LockBypass bypass;
  private final long waitUntilNanos;

  /** The leaders, with their region epochs, whose max_ts has reached the commit ts. */
  private final Set<Context> maxTsRaised = ConcurrentHashMap.newKeySet();

  ReadValidator(TxnContext txn, long commitTs) {
    this.txn = txn;
    this.router = txn.router();
    this.commitTs = commitTs;
    this.bypass = new LockBypass(commitTs);
    this.waitUntilNanos = txn.nowNanos() + LOCK_WAIT_NANOS;
  }

  /** Fails with CONFLICT if anything read has changed. The caller then checks the safe point. */
  CompletableFuture<Void> validate(ReadSet.ReadsToValidate reads) {
    Fanout<ByteString> fanout = Fanout.ofKeys(router);
    return CompletableFuture.allOf(
        fanout.run(
            router.keyspace().toSortedRequestKeys(reads.keys()),
            txn.backoff(),
            ResponseLimit.withSplitOnOversize(fanout, this::checkKeys)),
        Fanout.runAll(reads.ranges(), PARALLEL_RANGES, this::checkRange));
  }

  private CompletableFuture<Boolean> checkKeys(
      Route route, List<ByteString> keys, Backoff backoff) {
    BatchGetRequest.Builder request =
        BatchGetRequest.newBuilder().addAllKeys(keys).setVersion(txn.startTs());
    return afterRaisingMaxTs(
            route,
            keys.get(0),
            backoff,
            () ->
                router.attempt(
                    route,
                    ResponseLimit.forBatch(Rpc.BATCH_GET, keys.size(), backoff),
                    c -> request.setContext(withRcCheckTs(c)).build(),
                    backoff))
        .thenCompose(response ->
            Futures.ifPresent(
                response, r -> handleCheckResponse(route, r.getError(), r.getPairsList(), backoff)))
        .thenApply(Optional::isPresent);
  }

  private CompletableFuture<Void> checkRange(KeyRange range) {
    ScanSpec spec = new ScanSpec(range.start(), range.end(), false, true, Long.MAX_VALUE);
    Cursor cursor = new RegionCursor(router, spec, txn.settings().timeout(), this::checkPage);
    return Futures.repeat(() -> cursor.nextPage().thenApply(List::isEmpty));
  }

  private CompletableFuture<Optional<List<KvPair>>> checkPage(
      Route route, RegionCursor.Page page, Backoff backoff) {
    ScanRequest.Builder request =
        ScanRequest.newBuilder()
            .setStartKey(page.from())
            .setEndKey(page.to())
            .setLimit(page.limit())
            .setKeyOnly(true)
            .setVersion(txn.startTs());
    return afterRaisingMaxTs(
            route,
            page.from(),
            backoff,
            () ->
                router.attempt(
                    route,
                    page.selectRpc(Rpc.SCAN),
                    c -> request.setContext(withRcCheckTs(c)).build(),
                    backoff))
        .thenCompose(response ->
            Futures.ifPresent(
                response,
                r -> handleCheckResponse(route, r.getError(), r.getPairsList(), backoff)));
  }

  private <R> CompletableFuture<Optional<R>> afterRaisingMaxTs(
      Route route,
      ByteString key,
      Backoff backoff,
      Supplier<CompletableFuture<Optional<R>>> check) {
    if (maxTsRaised.contains(route.context())) {
      return check.get();
    }
    GetRequest.Builder request = GetRequest.newBuilder().setKey(key).setVersion(commitTs);
    return router
        .attempt(
            route,
            Rpc.GET,
            c -> request.setContext(c.toBuilder().setIsolationLevel(IsolationLevel.RC)).build(),
            backoff)
        .thenCompose(response ->
            Futures.ifPresent(
                response,
                r -> {
                  KeyErrors.check(r.getError(), router.keyspace());
                  maxTsRaised.add(route.context());
                  return check.get();
                }));
  }

  private Context withRcCheckTs(Context context) {
    return context.toBuilder()
        .setIsolationLevel(IsolationLevel.RCCheckTS)
        .addResolvedLocks(txn.startTs())
        .addAllResolvedLocks(bypass.ignorableTxns())
        .build();
  }

  /**
   * Returns the pairs if the check passed. If it hit locks, resolves or waits for them and returns
   * empty, so that the caller retries.
   */
  private CompletableFuture<Optional<List<KvPair>>> handleCheckResponse(
      Route route, KeyError responseError, List<KvPair> pairs, Backoff backoff) {
    List<WriteConflict> locks =
        KeyErrors.collectErrors(responseError, pairs).stream().map(this::requireLock).toList();
    return locks.isEmpty()
        ? Futures.finish(pairs)
        : Futures.retryAfter(resolveLocks(route, locks, backoff));
  }

  private WriteConflict requireLock(KeyError error) {
    if (!error.hasConflict()) {
      throw KeyErrors.toException(error, router.keyspace());
    }
    WriteConflict conflict = error.getConflict();
    if (conflict.getConflictCommitTs() != 0) {
      throw conflict(
          conflict.getKey(),
          "key "
              + router.keyspace().describe(conflict.getKey())
              + " was written or locked at "
              + conflict.getConflictCommitTs());
    }
    return conflict;
  }

  /**
   * Resolves or waits for the locks that a check hit. The check reports a lock without its TTL or
   * min_commit_ts, so its key is read at the commit ts. A lock that does not block that read either
   * commits above the commit ts or is already gone. If it was committed, the next check of its key
   * fails.
   */
  private CompletableFuture<?> resolveLocks(
      Route route, List<WriteConflict> locks, Backoff backoff) {
    BatchGetRequest.Builder request = BatchGetRequest.newBuilder().setVersion(commitTs);
    locks.stream().map(WriteConflict::getKey).distinct().forEach(request::addKeys);
    return router
        .attempt(route, Rpc.BATCH_GET, c -> request.setContext(c).build(), backoff)
        .thenCompose(response -> {
          if (response.isEmpty()) {
            return completedFuture(null);
          }
          List<KeyError> errors =
              KeyErrors.collectErrors(response.get().getError(), response.get().getPairsList());
          if (errors.isEmpty()) {
            locks.forEach(lock -> bypass.onPushed(lock.getConflictTs()));
          }
          return txn.resolver()
              .resolve(KeyErrors.extractLocks(errors, router.keyspace()), bypass, backoff)
              .thenCompose(liveLocks -> waitOrAbort(liveLocks, backoff));
        });
  }

  private CompletableFuture<Void> waitOrAbort(List<LockInfo> liveLocks, Backoff backoff) {
    for (LockInfo lock : liveLocks) {
      if (lock.getLockVersion() > txn.startTs() || txn.nowNanos() - waitUntilNanos > 0) {
        throw conflict(lock.getKey(), KeyErrors.describe(lock, router.keyspace()));
      }
    }
    return txn.resolver().backOffIfLocked(liveLocks, backoff);
  }

  private RequestException conflict(ByteString key, String cause) {
    return new RequestException(
            Kind.CONFLICT, "read conflict in transaction " + txn.startTs() + ": " + cause)
        .withKey(router.keyspace().userKey(key));
  }
}
