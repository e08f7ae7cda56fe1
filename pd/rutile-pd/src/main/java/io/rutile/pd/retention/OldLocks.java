package io.rutile.pd.retention;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One pass over all regions that resolves the locks below a timestamp. Transactions that still send
 * heartbeats are left alone. Owned by one virtual thread.
 */
final class OldLocks {
  private static final int PAGE_LOCKS = 256;
  private static final Duration REGION_TIMEOUT = Duration.ofSeconds(30);

  private final Router router;
  private final LockResolver resolver;

  /** No lock is left below this, as far as the pass has come. */
  private long clearUpTo;

  OldLocks(Cluster cluster, long upTo) {
    // Stores check only the API version of these requests, and V2 stores accept V1.
    this.router = new Router(cluster, Keyspace.TXN_V1);
    this.resolver = new LockResolver(router);
    this.clearUpTo = upTo;
  }

  /** Returns the timestamp, or the start ts of an older transaction that is still running. */
  long resolve() {
    byte[] from = Bytes.EMPTY;
    Backoff backoff = router.backoff(REGION_TIMEOUT);
    List<LockInfo> previous = List.of();
    while (from != null) {
      Route route = Futures.await(router.regions().locate(from, backoff));
      Optional<ScanLockResponse> page = scan(route, from, backoff);
      if (page.isPresent()) {
        List<LockInfo> locks = locksOf(page.orElseThrow());
        if (!locks.isEmpty() && locks.equals(previous)) {
          Futures.await(backoff.pause("locks remain in region " + route.meta().getId()));
        } else {
          backoff = router.backoff(REGION_TIMEOUT);
        }
        previous = locks;
        from = resolve(route, from, locks, backoff);
      }
    }
    return clearUpTo;
  }

  private Optional<ScanLockResponse> scan(Route route, byte[] from, Backoff backoff) {
    ScanLockRequest.Builder request =
        ScanLockRequest.newBuilder()
            .setStartKey(unsafeWrap(from))
            .setEndKey(unsafeWrap(route.end()))
            .setMaxVersion(clearUpTo - 1)
            .setLimit(PAGE_LOCKS);
    return Futures.await(
        router.attempt(
            route, Rpc.SCAN_LOCK, context -> request.setContext(context).build(), backoff));
  }

  private static List<LockInfo> locksOf(ScanLockResponse page) {
    if (page.hasError()) {
      throw new IllegalStateException("failed to scan locks: " + page.getError().getAbort());
    }
    return page.getLocksList().stream()
        .flatMap(lock ->
            lock.getSharedLockInfosCount() > 0
                ? lock.getSharedLockInfosList().stream()
                : Stream.of(lock))
        .toList();
  }

  /**
   * Returns where to scan next, or null at the end. A page with locks is scanned again, because the
   * region may have split before they were all resolved.
   */
  private byte @Nullable [] resolve(
      Route route, byte[] from, List<LockInfo> locks, Backoff backoff) {
    Set<Long> resolved = new HashSet<>();
    boolean found = false;
    for (LockInfo lock : locks) {
      long startTs = lock.getLockVersion();
      if (startTs < clearUpTo
          && (resolved.add(startTs) || lock.getLockType() == Op.PessimisticLock)) {
        found = true;
        if (!Futures.await(resolver.resolveRegion(lock, backoff))) {
          clearUpTo = startTs;
        }
      }
    }
    if (found) {
      return from;
    }
    return route.end().length == 0 ? null : route.end();
  }
}
