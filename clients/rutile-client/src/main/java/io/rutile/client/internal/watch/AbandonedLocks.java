package io.rutile.client.internal.watch;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Resolves the locks of transactions that have ended or expired. Readers resolve the locks that
 * they encounter, but a lock on a key that no one reads would hold back the resolved ts until the
 * next GC. Thread-safe.
 */
final class AbandonedLocks {
  private static final int PAGE_LOCKS = 256;

  /** The minimum age of a lock to check. Younger transactions are many and almost always alive. */
  private static final long MIN_AGE_MILLIS = 1_000;

  private final Router router;
  private final LockResolver resolver;

  AbandonedLocks(Router router, LockResolver resolver) {
    this.router = router;
    this.resolver = resolver;
  }

  /** Resolves the abandoned locks in [start, end), but only in the region of {@code start}. */
  CompletableFuture<Void> resolve(byte[] start, byte[] end, Backoff backoff) {
    return router
        .cluster()
        .timestamp(backoff)
        .thenCompose(now ->
            resolveFrom(
                ScanLockRequest.newBuilder()
                    .setStartKey(unsafeWrap(start))
                    .setEndKey(unsafeWrap(end))
                    .setMaxVersion(
                        TimeStamp.compose(TimeStamp.physicalMillis(now) - MIN_AGE_MILLIS, 0))
                    .setLimit(PAGE_LOCKS)
                    .build(),
                new HashSet<>(),
                backoff));
  }

  /**
   * @param checked the start ts of the transactions that earlier pages have dealt with
   */
  private CompletableFuture<Void> resolveFrom(
      ScanLockRequest page, Set<Long> checked, Backoff backoff) {
    return router
        .send(
            page.getStartKey().toByteArray(),
            Rpc.SCAN_LOCK,
            context -> page.toBuilder().setContext(context).build(),
            backoff)
        .thenCompose(response -> {
          List<LockInfo> locks = response.getLocksList();
          CompletableFuture<?> done = CompletableFuture.completedFuture(null);
          for (LockInfo lock : locks) {
            if (isPutOrDelete(lock) && checked.add(lock.getLockVersion())) {
              // A failure, such as an unavailable primary key, must not keep the remaining locks
              // from being resolved.
              done =
                  done.thenCompose(previous ->
                      resolver.resolveRegion(lock, backoff).exceptionally(failure -> false));
            }
          }
          if (locks.size() < PAGE_LOCKS) {
            return done.thenAccept(last -> {});
          }
          byte[] next = Bytes.next(locks.get(locks.size() - 1).getKey().toByteArray());
          return done.thenCompose(last ->
              resolveFrom(
                  page.toBuilder().setStartKey(unsafeWrap(next)).build(), checked, backoff));
        });
  }

  /** Returns whether the lock is a put or delete. Other locks do not hold back the resolved ts. */
  private static boolean isPutOrDelete(LockInfo lock) {
    return lock.getLockType() == Op.Put || lock.getLockType() == Op.Del;
  }
}
