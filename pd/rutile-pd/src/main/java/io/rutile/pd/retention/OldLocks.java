package io.rutile.pd.retention;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.log.Redaction;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.pd.gc.GcScope;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * One pass over all regions that resolves the locks below each scope's target. A transaction whose
 * TTL has not expired is not resolved, and blocks GC only in its own scope. Owned by one virtual
 * thread.
 */
final class OldLocks {
  private static final Logger LOG = LoggerFactory.getLogger(OldLocks.class);
  private static final int PAGE_LOCKS = 256;
  private static final Duration REGION_TIMEOUT = Duration.ofSeconds(30);

  /** How long a transaction may block GC, regardless of its TTL. TiDB's default is the same. */
  private static final Duration MAX_WAIT = Duration.ofHours(24);

  private record Owner(long startTs, ByteString primary) {}

  private final Router router;
  private final LockResolver resolver;
  private final LockResolver aborter;
  private final Map<GcScope, Long> targets;
  private final Set<Owner> running = new HashSet<>();

  /** For each scope, no lock below its value remains in the keys scanned so far. */
  private final Map<GcScope, Long> clearUpTo;

  /** The maximum of {@link #clearUpTo} over all scopes. */
  private long scanUpTo;

  OldLocks(Cluster cluster, Map<GcScope, Long> targets) {
    // Stores check only the API version of these requests, and V2 stores accept V1.
    this.router = new Router(cluster, Keyspace.TXN_V1);
    this.resolver = new LockResolver(router);
    this.aborter = LockResolver.ignoringTtls(router);
    this.targets = targets;
    this.clearUpTo = new LinkedHashMap<>(targets);
    this.scanUpTo = Collections.max(targets.values());
  }

  /** Returns each scope's target, or the start ts of an older transaction that is still running. */
  Map<GcScope, Long> resolve() {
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
        // The region may have split before all locks were resolved, so the page is scanned again.
        if (!resolveEnded(locks, backoff)) {
          from = after(route, locks);
        }
      }
    }
    return clearUpTo;
  }

  private Optional<ScanLockResponse> scan(Route route, byte[] from, Backoff backoff) {
    ScanLockRequest.Builder request =
        ScanLockRequest.newBuilder()
            .setStartKey(unsafeWrap(from))
            .setEndKey(unsafeWrap(route.end()))
            .setMaxVersion(scanUpTo - 1)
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

  /** Where the next page starts, or null at the end. */
  private static byte @Nullable [] after(Route route, List<LockInfo> page) {
    if (!page.isEmpty()) {
      return Bytes.next(page.getLast().getKey().toByteArray());
    }
    return route.end().length == 0 ? null : route.end();
  }

  /** Resolves the locks of transactions that have ended, and returns whether there were any. */
  private boolean resolveEnded(List<LockInfo> locks, Backoff backoff) {
    Set<Owner> ended = new HashSet<>();
    for (LockInfo lock : locks) {
      Owner owner = new Owner(lock.getLockVersion(), lock.getPrimaryLock());
      if (owner.startTs >= scanUpTo
          || (ended.contains(owner) && lock.getLockType() != Op.PessimisticLock)) {
        continue;
      }
      if (!running.contains(owner) && tryResolve(lock, backoff)) {
        ended.add(owner);
      } else {
        running.add(owner);
        hold(scopeOf(lock.getKey()), lock);
        hold(scopeOf(lock.getPrimaryLock()), lock);
      }
    }
    return !ended.isEmpty();
  }

  private boolean tryResolve(LockInfo lock, Backoff backoff) {
    if (Futures.await(resolver.resolveRegion(lock, backoff))) {
      return true;
    }
    long heldMillis =
        TimeStamp.physicalMillis(targets.getOrDefault(scopeOf(lock.getKey()), 0L))
            - TimeStamp.physicalMillis(lock.getLockVersion());
    if (heldMillis <= MAX_WAIT.toMillis()) {
      return false;
    }
    about(LOG.atWarn(), lock).log("ending a transaction that has blocked GC for over 24 hours");
    return Futures.await(aborter.resolveRegion(lock, backoff));
  }

  private void hold(GcScope scope, LockInfo lock) {
    if (lock.getLockVersion() < clearUpTo.getOrDefault(scope, 0L)) {
      clearUpTo.put(scope, lock.getLockVersion());
      scanUpTo = Collections.max(clearUpTo.values());
      about(LOG.atInfo(), lock)
          .addKeyValue("keyspace_id", scope.keyspaceId())
          .log("a running transaction is blocking the GC safe point");
    }
  }

  private GcScope scopeOf(ByteString key) {
    if (key.size() >= Integer.BYTES && key.byteAt(0) == 'x') {
      GcScope keyspace = GcScope.of(ByteBuffer.wrap(key.toByteArray()).getInt() & 0xFFFFFF);
      if (targets.containsKey(keyspace)) {
        return keyspace;
      }
    }
    return GcScope.of(GcScope.UNIFIED);
  }

  private static LoggingEventBuilder about(LoggingEventBuilder event, LockInfo lock) {
    return event
        .addKeyValue("start_ts", lock.getLockVersion())
        .addKeyValue("key", Redaction.key(lock.getKey().toByteArray()))
        .addKeyValue("ttl_ms", lock.getLockTtl());
  }
}
