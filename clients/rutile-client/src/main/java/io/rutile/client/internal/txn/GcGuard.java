package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Router;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks one snapshot against the GC safe point after its reads, at most once every few seconds. A
 * snapshot that has just been taken is trusted, so short transactions never ask PD. Safe for use by
 * any thread.
 */
final class GcGuard {
  /** Less than the 10 s at which stores poll the safe point. */
  private static final long TRUSTED_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Router router;
  private final @Nullable SafePoint safePoint;
  private final long timestamp;
  private volatile long trustedUntilNanos;

  GcGuard(Router router, @Nullable SafePoint safePoint, long timestamp, boolean fresh) {
    this.router = router;
    this.safePoint = safePoint;
    this.timestamp = timestamp;
    this.trustedUntilNanos = now() + (fresh ? TRUSTED_NANOS : 0);
  }

  /** Passes on the result of a read unless garbage collection may have affected it. */
  <T> CompletableFuture<T> verify(T result, Duration timeout) {
    long now = now();
    if (safePoint == null || now - trustedUntilNanos < 0) {
      return completedFuture(result);
    }
    return safePoint
        .check(timestamp, router.backoff(timeout))
        .thenApply(valid -> {
          trustedUntilNanos = now + TRUSTED_NANOS;
          return result;
        });
  }

  private long now() {
    return router.cluster().clock().monotonicNanos();
  }
}
