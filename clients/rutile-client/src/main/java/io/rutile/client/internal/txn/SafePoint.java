package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Router;
import io.rutile.client.pd.PdClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The GC safe point of a keyspace. Stores serve reads below it from whatever versions are left, so
 * the client has to refuse them. Safe for use by any thread.
 */
public final class SafePoint {
  private static final long CACHED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Known(long safePoint, long askedNanos) {}

  private final Router router;
  private volatile @Nullable Known known;

  public SafePoint(Router router) {
    this.router = router;
  }

  /** Fails with SNAPSHOT_TOO_OLD if versions that are visible at {@code timestamp} may be gone. */
  public CompletableFuture<Void> check(long timestamp, Backoff backoff) {
    return current(backoff)
        .thenAccept(safePoint -> {
          if (timestamp < safePoint) {
            throw new RequestException(
                Kind.SNAPSHOT_TOO_OLD,
                "timestamp " + timestamp + " is below the GC safe point " + safePoint);
          }
        });
  }

  private CompletableFuture<Long> current(Backoff backoff) {
    long now = router.cluster().clock().monotonicNanos();
    Known cached = known;
    if (cached != null && now - cached.askedNanos() < CACHED_NANOS) {
      return completedFuture(cached.safePoint());
    }
    return fresh(backoff);
  }

  /** The safe point as PD has it after this call. */
  public CompletableFuture<Long> fresh(Backoff backoff) {
    long now = router.cluster().clock().monotonicNanos();
    return router
        .cluster()
        .askPd(this::load, backoff)
        .thenApply(safePoint -> {
          known = new Known(safePoint, now);
          return safePoint;
        });
  }

  private CompletableFuture<Long> load(PdClient pd) {
    return router.keyspace().id().map(pd::keyspaceGcSafePoint).orElseGet(pd::getGcSafePoint);
  }
}
