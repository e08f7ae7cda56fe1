package io.rutile.cli.tikvctl;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.client.debug.DebugClient;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.RegionWalk.Slice;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Resolves the locks in a flashback's ranges through their primaries, and aborts transactions that
 * are still running. Otherwise the stores would roll back every remaining lock, even those of
 * committed transactions.
 *
 * <p>Unlike PD's {@code OldLockResolver}, it never waits for a TTL, leaves pessimistic and shared
 * locks to that rollback, and passes over regions that are already in flashback.
 */
final class FlashbackLockResolver {
  private static final int PAGE_LOCKS = 256;

  private final Leaders leaders;
  private final Router router;
  private final LockResolver resolver;
  private final long maxStartTs;

  FlashbackLockResolver(Leaders leaders) {
    this.leaders = leaders;
    this.router =
        new Router(new Cluster(leaders.channels(), leaders.pd(), Clock.system()), Keyspace.TXN_V1);
    this.resolver = LockResolver.ignoringTtls(router);
    this.maxStartTs = PdClient.await(leaders.pd().tso());
  }

  void resolve(List<KeyRange> ranges) {
    ranges.forEach(range -> leaders.forEach(range, this::resolve));
  }

  /**
   * Resolves the locks in one region. It scans until a page is empty, which also proves that the
   * region has not split meanwhile.
   */
  private Optional<String> resolve(DebugClient store, Slice slice) {
    ScanLockResponse page = scan(store, slice, Leaders.startKey(slice));
    while (page.getLocksCount() > 0) {
      Set<Long> seen = new HashSet<>();
      for (LockInfo lock : page.getLocksList()) {
        if (mayBeCommitted(lock) && seen.add(lock.getLockVersion()) && !tryResolve(lock)) {
          return Optional.of("transaction " + lock.getLockVersion() + " is still running");
        }
      }
      byte[] last = page.getLocksList().getLast().getKey().toByteArray();
      page = scan(store, slice, ByteString.copyFrom(Bytes.next(last)));
    }
    return retryReason(page);
  }

  private static boolean mayBeCommitted(LockInfo lock) {
    return lock.getLockType() != Op.PessimisticLock && lock.getSharedLockInfosCount() == 0;
  }

  private boolean tryResolve(LockInfo lock) {
    try {
      return Futures.await(resolver.resolveRegion(lock, router.backoff(Leaders.TIMEOUT)));
    } catch (RutileException e) { // The resolver has already retried.
      throw new TikvCtlException(
          "failed to resolve the locks of transaction "
              + lock.getLockVersion()
              + ": "
              + e.getMessage());
    }
  }

  private ScanLockResponse scan(DebugClient store, Slice slice, ByteString from) {
    ScanLockRequest request =
        ScanLockRequest.newBuilder()
            .setContext(slice.context())
            .setStartKey(from)
            .setEndKey(Leaders.endKey(slice))
            .setMaxVersion(maxStartTs)
            .setLimit(PAGE_LOCKS)
            .build();
    return store.tikv(tikv -> tikv.withDeadlineAfter(Leaders.TIMEOUT).kvScanLock(request));
  }

  private static Optional<String> retryReason(ScanLockResponse page) {
    if (page.hasRegionError() && !page.getRegionError().hasFlashbackInProgress()) {
      return Optional.of(page.getRegionError().getMessage());
    }
    if (page.getError().hasLocked()) {
      return Optional.of("a commit is in flight");
    }
    return page.hasError() ? Optional.of(page.getError().getAbort()) : Optional.empty();
  }
}
