package io.rutile.client.internal.txn;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Router;
import io.rutile.proto.kvrpcpb.LockInfo;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether an undetermined commit took effect ("settles" it), from the transaction's own
 * MVCC records, as specified in {@code specs/PercolatorOutcome.tla}. Every commit mode leaves a
 * commit record on the primary key, even if that key is only locked.
 *
 * <p>The transaction is resolved as if it had expired. Unless it has committed, this leaves a
 * protected rollback record, which makes any late request fail.
 *
 * <p>Once GC has removed the commit record, the same rollback succeeds on a committed transaction.
 * So a result of "not committed" is trusted only if PD's safe point, read afterwards, has not
 * passed the start ts. Stateless.
 *
 * @param safePoint null for clients that never need the outcome of a commit
 */
record Outcomes(Router router, @Nullable SafePoint safePoint) {
  /**
   * Yields the commit ts once the commit is visible to new snapshots, or 0 if the transaction will
   * never commit. Fails with SNAPSHOT_TOO_OLD if GC may have removed the commit record.
   */
  CompletableFuture<Long> settle(CommitToken token, Backoff backoff) {
    SafePoint gc = requireNonNull(safePoint);
    // The first check only avoids writing a rollback record below the safe point, where replicas
    // may be running GC.
    return gc.check(token.startTs(), backoff)
        .thenCompose(unused -> resolvePrimary(token, backoff))
        .thenCompose(commitTs ->
            commitTs != 0
                ? completedFuture(commitTs)
                : gc.check(token.startTs(), backoff).thenApply(unused -> 0L))
        .exceptionallyCompose(failure ->
            RequestException.hasKind(failure, Kind.SNAPSHOT_TOO_OLD)
                ? findCommitRecord(token, Futures.unwrap(failure), backoff)
                : failedFuture(failure))
        .thenCompose(commitTs ->
            router.cluster().latestTimestamp() >= commitTs - 1
                ? completedFuture(commitTs)
                : router
                    .cluster()
                    .timestampAtLeast(commitTs - 1, backoff)
                    .thenApply(now -> commitTs));
  }

  /**
   * Aborts the transaction unless it has committed, and yields its commit ts or 0. A caller without
   * write access cannot abort it, and waits for it to expire.
   */
  private CompletableFuture<Long> resolvePrimary(CommitToken token, Backoff backoff) {
    LockInfo lock =
        LockInfo.newBuilder()
            .setKey(token.primary())
            .setPrimaryLock(token.primary())
            .setLockVersion(token.startTs())
            .build();
    return Futures.retry(() ->
        new StatusCheck(router, true)
            .getStatus(lock, 0, backoff)
            .thenCompose(status ->
                status instanceof TxnStatus.Ended ended
                    ? Futures.finish(ended.commitTs())
                    : Futures.retryAfter(
                        backoff.pause("transaction " + token.startTs() + " has not ended"))));
  }

  /**
   * Looks up the commit ts of a transaction below the safe point. A commit record there still
   * proves a commit, but a missing record does not prove a rollback.
   */
  private CompletableFuture<Long> findCommitRecord(
      CommitToken token, Throwable tooOld, Backoff backoff) {
    return new StatusCheck(router)
        .commitTs(token.primary(), token.startTs(), backoff)
        .thenApply(commitTs -> {
          if (commitTs == 0) {
            throw new RequestException(
                Kind.SNAPSHOT_TOO_OLD,
                "the transaction is too old to tell whether it committed: " + tooOld.getMessage());
          }
          return commitTs;
        });
  }
}
