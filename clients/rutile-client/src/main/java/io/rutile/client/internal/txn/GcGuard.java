package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.client.internal.route.Router;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks one snapshot against the GC safe point after each of its reads. A store may run GC as soon
 * as the safe point has advanced, so a safe point fetched from PD before the read proves nothing.
 *
 * <p>For a timestamp fresh from PD, the check is skipped for the first second. Such a recent safe
 * point would break every transaction in flight, so it is assumed not to occur, and short
 * transactions never ask PD for the safe point.
 *
 * @param safePoint null to disable the check
 * @param skipCheckUntilNanos monotonic time until which the check is skipped
 */
record GcGuard(
    Router router, @Nullable SafePoint safePoint, long timestamp, long skipCheckUntilNanos) {
  static final long SKIP_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Returns the result of a read, or fails if GC may have affected it. */
  <T> CompletableFuture<T> verify(T result, Duration timeout) {
    if (safePoint == null || router.cluster().clock().monotonicNanos() - skipCheckUntilNanos < 0) {
      return completedFuture(result);
    }
    return safePoint.check(timestamp, router.backoff(timeout)).thenApply(unused -> result);
  }
}
