package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Router;
import io.rutile.client.pd.PdClient;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The GC safe point of a keyspace. Unless {@code gc.retention} is set, stores serve reads below the
 * safe point from whatever versions are left, so the client has to reject such reads.
 *
 * <p>Thread-safe. One request to PD is in flight at a time, and all callers that arrive meanwhile
 * share the next request.
 */
public final class SafePoint {
  private final Router router;

  /** Completes, always normally, after the latest request. Guarded by {@code this}. */
  private CompletableFuture<?> tail = completedFuture(null);

  /** The request that has not been sent yet. Guarded by {@code this}. */
  private @Nullable CompletableFuture<Long> next;

  public SafePoint(Router router) {
    this.router = router;
  }

  /** Fails with SNAPSHOT_TOO_OLD if versions that are visible at {@code timestamp} may be gone. */
  public CompletableFuture<Void> check(long timestamp, Backoff backoff) {
    return fetchLatest(backoff)
        .thenAccept(safePoint -> {
          if (timestamp < safePoint) {
            throw new RequestException(
                Kind.SNAPSHOT_TOO_OLD,
                "timestamp " + timestamp + " is below the GC safe point " + safePoint);
          }
        });
  }

  /** Returns the safe point from a PD request that is sent after this call. */
  public CompletableFuture<Long> fetchLatest(Backoff backoff) {
    return router.cluster().callPd(this::joinNextRequest, backoff);
  }

  private CompletableFuture<Long> joinNextRequest(PdClient pd) {
    CompletableFuture<Void> registered = new CompletableFuture<>();
    CompletableFuture<Long> shared;
    synchronized (this) {
      if (next != null) {
        return next;
      }
      shared = CompletableFuture.allOf(tail, registered).thenCompose(unused -> send(pd));
      next = shared;
      tail = shared.handle((safePoint, failure) -> true);
    }
    registered.complete(null);
    return shared;
  }

  private CompletableFuture<Long> send(PdClient pd) {
    synchronized (this) {
      next = null;
    }
    return router.keyspace().id().map(pd::keyspaceGcSafePoint).orElseGet(pd::getGcSafePoint);
  }
}
