package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Router;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Starts the transactions and snapshots of one keyspace. Thread-safe. */
public final class Txns {
  private final Router router;
  private final LockResolver resolver;
  private final @Nullable SafePoint safePoint;
  private final LockQueues lockQueues;
  private final Outcomes outcomes;

  /**
   * @param safePoint null to read without checking for garbage collection
   */
  public Txns(Router router, @Nullable SafePoint safePoint) {
    this(router, safePoint, (key, wait) -> {});
  }

  /**
   * @param onLockWait receives the user key and the duration of each wait for a pessimistic lock
   */
  public Txns(
      Router router, @Nullable SafePoint safePoint, BiConsumer<byte[], Duration> onLockWait) {
    this.router = router;
    this.resolver = new LockResolver(router);
    this.safePoint = safePoint;
    this.lockQueues = new LockQueues(router, onLockWait);
    this.outcomes = new Outcomes(router, safePoint);
  }

  Router router() {
    return router;
  }

  LockQueues lockQueues() {
    return lockQueues;
  }

  Outcomes outcomes() {
    return outcomes;
  }

  public Backoff backoff(Duration timeout) {
    return router.backoff(timeout);
  }

  public LockResolver resolver() {
    return resolver;
  }

  public CompletableFuture<Long> timestamp(Duration timeout) {
    return router.cluster().timestamp(router.backoff(timeout));
  }

  public CompletableFuture<Txn> begin(TxnSettings settings) {
    long startNanos = nowNanos();
    return timestamp(settings.timeout())
        .thenApply(startTs ->
            new Txn(
                new TxnContext(this, settings, startTs, startNanos),
                reader(startTs, settings.timeout(), startNanos + GcGuard.SKIP_CHECK_NANOS)));
  }

  /**
   * Yields the commit ts of a token's transaction, or 0 if it will never commit. A timeout is
   * UNDETERMINED, because a caller takes TIMEOUT to mean that nothing was written.
   *
   * @throws IllegalArgumentException if the token is malformed, or not from this keyspace
   */
  public CompletableFuture<Long> outcome(String token, Duration timeout) {
    CommitToken parsed = CommitToken.parse(token);
    parsed.requireIssuedFor(router);
    return outcomes
        .settle(parsed, backoff(timeout))
        .exceptionallyCompose(failure ->
            failedFuture(
                RequestException.hasKind(failure, Kind.TIMEOUT)
                    ? parsed.undetermined(Futures.unwrap(failure))
                    : failure));
  }

  /** Reads at a new timestamp. */
  public CompletableFuture<SnapshotReader> latestSnapshot(Duration timeout) {
    long skipCheckUntilNanos = nowNanos() + GcGuard.SKIP_CHECK_NANOS;
    return timestamp(timeout).thenApply(now -> reader(now, timeout, skipCheckUntilNanos));
  }

  /** Reads at a timestamp that PD has just issued. */
  public SnapshotReader freshSnapshot(long timestamp, Duration timeout) {
    return reader(timestamp, timeout, nowNanos() + GcGuard.SKIP_CHECK_NANOS);
  }

  /** Reads at any past timestamp. */
  public SnapshotReader snapshot(long timestamp, Duration timeout) {
    return reader(timestamp, timeout, nowNanos());
  }

  private SnapshotReader reader(long timestamp, Duration timeout, long skipCheckUntilNanos) {
    GcGuard gc = new GcGuard(router, safePoint, timestamp, skipCheckUntilNanos);
    return new SnapshotReader(router, resolver, timestamp, timeout, gc);
  }

  private long nowNanos() {
    return router.cluster().clock().monotonicNanos();
  }
}
