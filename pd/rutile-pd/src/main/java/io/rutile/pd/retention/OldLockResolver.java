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
 * One pass over all regions that resolves old locks before GC. Each {@link GcScope} has its own
 * target safe point, below which locks of every type are resolved. A transaction whose TTL has not
 * expired blocks GC only in its own scope, and for at most {@link #MAX_WAIT}, whereas a flashback's
 * resolver aborts it at once. Owned by one virtual thread.
 */
final class OldLockResolver {
  private static final Logger LOG = LoggerFactory.getLogger(OldLockResolver.class);
  private static final int SCAN_LIMIT = 256;
  private static final Duration REGION_TIMEOUT = Duration.ofSeconds(30);

  /** How long a transaction may block GC, regardless of its TTL. TiDB's default is the same. */
  private static final Duration MAX_WAIT = Duration.ofHours(24);

  private record Txn(long startTs, ByteString primary) {}

  private final Router router;
  private final LockResolver resolver;
  private final LockResolver ttlIgnoringResolver;
  private final Map<GcScope, Long> targets;
  private final Set<Txn> running = new HashSet<>();

  /** For each scope, no lock below its value remains in the keys scanned so far. */
  private final Map<GcScope, Long> resolvedTs;

  /** The maximum of {@link #resolvedTs} over all scopes. */
  private long maxScanTs;

  OldLockResolver(Cluster cluster, Map<GcScope, Long> targets) {
    // Stores check only the API version of these requests, and V2 stores accept V1.
    this.router = new Router(cluster, Keyspace.TXN_V1);
    this.resolver = new LockResolver(router);
    this.ttlIgnoringResolver = LockResolver.ignoringTtls(router);
    this.targets = targets;
    this.resolvedTs = new LinkedHashMap<>(targets);
    this.maxScanTs = Collections.max(targets.values());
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
        if (!resolveFinishedTxns(locks, backoff)) {
          from = nextStartKey(route, locks);
        }
      }
    }
    return resolvedTs;
  }

  private Optional<ScanLockResponse> scan(Route route, byte[] from, Backoff backoff) {
    ScanLockRequest.Builder request =
        ScanLockRequest.newBuilder()
            .setStartKey(unsafeWrap(from))
            .setEndKey(unsafeWrap(route.end()))
            .setMaxVersion(maxScanTs - 1)
            .setLimit(SCAN_LIMIT);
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
  private static byte @Nullable [] nextStartKey(Route route, List<LockInfo> page) {
    if (!page.isEmpty()) {
      return Bytes.next(page.getLast().getKey().toByteArray());
    }
    return route.end().length == 0 ? null : route.end();
  }

  /** Resolves the locks of transactions that have ended, and returns whether there were any. */
  private boolean resolveFinishedTxns(List<LockInfo> locks, Backoff backoff) {
    Set<Txn> ended = new HashSet<>();
    for (LockInfo lock : locks) {
      Txn txn = new Txn(lock.getLockVersion(), lock.getPrimaryLock());
      if (txn.startTs >= maxScanTs
          || (ended.contains(txn) && lock.getLockType() != Op.PessimisticLock)) {
        continue;
      }
      if (!running.contains(txn) && tryResolve(lock, backoff)) {
        ended.add(txn);
      } else {
        running.add(txn);
        holdBackSafePoint(scopeOf(lock.getKey()), lock);
        holdBackSafePoint(scopeOf(lock.getPrimaryLock()), lock);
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
    withLockFields(LOG.atWarn(), lock)
        .log("ending a transaction that has blocked GC for over 24 hours");
    return Futures.await(ttlIgnoringResolver.resolveRegion(lock, backoff));
  }

  private void holdBackSafePoint(GcScope scope, LockInfo lock) {
    if (lock.getLockVersion() < resolvedTs.getOrDefault(scope, 0L)) {
      resolvedTs.put(scope, lock.getLockVersion());
      maxScanTs = Collections.max(resolvedTs.values());
      withLockFields(LOG.atInfo(), lock)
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

  private static LoggingEventBuilder withLockFields(LoggingEventBuilder event, LockInfo lock) {
    return event
        .addKeyValue("start_ts", lock.getLockVersion())
        .addKeyValue("key", Redaction.key(lock.getKey().toByteArray()))
        .addKeyValue("ttl_ms", lock.getLockTtl());
  }
}
