package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Router;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds back GC at a timestamp, by registering a service safe point with PD. The service safe point
 * is renewed in the background, so a reader may pause indefinitely, and it expires one TTL after
 * this process dies.
 *
 * <p>Correctness does not depend on it, because {@link GcGuard} still checks every read. A client
 * without permission to set a service safe point therefore reads without one. Thread-safe.
 */
public final class GcHold {
  private static final Logger LOG = LoggerFactory.getLogger(GcHold.class);
  private static final int RENEWALS_PER_TTL = 5;

  private final Router router;
  private final String serviceId;
  private final long timestamp;
  private final Duration ttl;
  private final Duration timeout;

  /**
   * The latest update, which always completes normally. This field and the next two are guarded by
   * {@code this}.
   */
  private CompletableFuture<?> tail = completedFuture(null);

  private long renewAtNanos;
  private boolean renewing;

  GcHold(Router router, String serviceId, long timestamp, Duration ttl, Duration timeout) {
    this.router = router;
    this.serviceId = serviceId;
    this.timestamp = timestamp;
    this.ttl = ttl;
    this.timeout = timeout;
  }

  /** Fails with SNAPSHOT_TOO_OLD if the safe point has already passed the timestamp. */
  CompletableFuture<GcHold> acquire() {
    return update(ttl)
        .handle((safePoint, failure) -> {
          if (failure == null) {
            startRenewing(safePoint);
          } else if (RequestException.hasKind(failure, Kind.PERMISSION_DENIED)) {
            LOG.warn("not allowed to hold back GC, so this read must end within the GC retention");
          } else {
            throw new CompletionException(Futures.unwrap(failure));
          }
          return this;
        });
  }

  private synchronized void startRenewing(long safePoint) {
    if (safePoint > timestamp) {
      throw new RequestException(
          Kind.SNAPSHOT_TOO_OLD,
          "timestamp " + timestamp + " is below the GC safe point " + safePoint);
    }
    renewing = true;
    renewAtNanos = router.cluster().clock().monotonicNanos() + ttl.toNanos() / RENEWALS_PER_TTL;
    router.cluster().watchdog().watch(this::poll);
  }

  private synchronized boolean poll(long nowNanos) {
    if (!renewing || router.cluster().isClosed()) {
      return true;
    }
    if (nowNanos - renewAtNanos >= 0 && tail.isDone()) {
      renewAtNanos = nowNanos + ttl.toNanos() / RENEWALS_PER_TTL;
      enqueue(ttl);
    }
    return false;
  }

  /** Stops renewing the service safe point, and lets it expire. */
  public synchronized void abandon() {
    renewing = false;
  }

  /**
   * Removes the service safe point in the background, unless {@link #abandon} was called. If the
   * removal fails, the service safe point expires after its TTL.
   */
  public synchronized void release() {
    if (renewing) {
      renewing = false;
      enqueue(Duration.ZERO);
      router.cluster().runInBackground(tail);
    }
  }

  private synchronized void enqueue(Duration newTtl) {
    tail = tail.thenCompose(done -> update(newTtl)).handle((safePoint, failure) -> true);
  }

  private CompletableFuture<Long> update(Duration newTtl) {
    long seconds = newTtl.toSeconds();
    return router
        .cluster()
        .callPd(
            pd ->
                router
                    .keyspace()
                    .id()
                    .map(id -> pd.updateKeyspaceServiceSafePoint(id, serviceId, seconds, timestamp))
                    .orElseGet(() -> pd.updateServiceGcSafePoint(serviceId, seconds, timestamp)),
            router.backoff(timeout));
  }
}
