package io.rutile.server.service;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs requests that failed because of corrupt data or a broken invariant. It logs at most one per
 * second, since thousands of requests may hit the same corruption. Thread-safe.
 */
final class FailureLogger {
  private static final Logger LOG = LoggerFactory.getLogger(FailureLogger.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Clock clock;
  private final AtomicLong lastLogged;

  FailureLogger(Clock clock) {
    this.clock = clock;
    this.lastLogged = new AtomicLong(clock.monotonicNanos() - LOG_INTERVAL_NANOS);
  }

  /** Logs the failure of a request of this type, if it indicates corruption or a bug. */
  void log(String type, Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    ErrorCategory category =
        cause instanceof RutileException error ? error.category() : ErrorCategory.BUG;
    boolean shouldLog = category == ErrorCategory.CORRUPTION || category == ErrorCategory.BUG;
    long now = clock.monotonicNanos();
    long last = lastLogged.get();
    if (shouldLog && now - last >= LOG_INTERVAL_NANOS && lastLogged.compareAndSet(last, now)) {
      LOG.atError()
          .addKeyValue("type", type)
          .setCause(cause)
          .log("request failed with an internal error");
    }
  }
}
