package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Router;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks one snapshot against the GC safe point after each of its reads. A store may collect as
 * soon as the safe point has moved, so an answer that PD gave before a read proves nothing.
 *
 * <p>The exception is a timestamp in its first second. A safe point that recent would break every
 * transaction in flight, so it is assumed not to exist, and short transactions never ask PD.
 *
 * @param safePoint null to check nothing
 * @param youngUntilNanos monotonic time at which the exception ends
 */
record GcGuard(Router router, @Nullable SafePoint safePoint, long timestamp, long youngUntilNanos) {
  static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Passes on the result of a read unless garbage collection may have affected it. */
  <T> CompletableFuture<T> verify(T result, Duration timeout) {
    if (safePoint == null || router.cluster().clock().monotonicNanos() - youngUntilNanos < 0) {
      return completedFuture(result);
    }
    return safePoint.check(timestamp, router.backoff(timeout)).thenApply(valid -> result);
  }
}
