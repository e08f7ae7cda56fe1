package io.rutile.backup.coordinator;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps renewing a setting that expires after {@link #TTL}, such as a service safe point. If the
 * coordinator dies, the setting expires by itself. Closed by the thread that acquired it.
 */
final class Lease implements AutoCloseable {
  static final Duration TTL = Duration.ofMinutes(5);

  private static final Logger LOG = LoggerFactory.getLogger(Lease.class);
  private static final long RENEWAL_NANOS = TTL.dividedBy(3).toNanos();
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String name;
  private final Clock clock;
  private final Runnable renew;
  private final Runnable release;

  // Guarded by the monitor.
  private boolean closed;
  private CompletableFuture<Boolean> renewal = CompletableFuture.completedFuture(true);

  private Lease(String name, Clock clock, Runnable renew, Runnable release) {
    this.name = name;
    this.clock = clock;
    this.renew = renew;
    this.release = release;
  }

  /** Runs {@code renew} once, throwing on failure, and then periodically in the background. */
  static Lease acquire(String name, CoordinatorContext context, Runnable renew, Runnable release) {
    renew.run();
    Lease lease = new Lease(name, context.clock(), renew, release);
    context.executor().execute(lease::keepAlive);
    return lease;
  }

  private void keepAlive() {
    long renewedNanos = clock.monotonicNanos();
    while (clock.awaitMonotonic(clock.monotonicNanos() + POLL_NANOS)) {
      CompletableFuture<Boolean> attempt = new CompletableFuture<>();
      synchronized (this) {
        if (closed) {
          return;
        }
        renewal = attempt;
      }
      try {
        if (clock.monotonicNanos() - renewedNanos >= RENEWAL_NANOS) {
          renewedNanos = clock.monotonicNanos();
          runAndLogFailure("renew", renew);
        }
      } finally {
        attempt.complete(true);
      }
    }
  }

  /** Only logs a failure: a lease survives one missed renewal, and expires if not released. */
  private void runAndLogFailure(String operation, Runnable action) {
    try {
      action.run();
    } catch (RutileException e) {
      LOG.warn("failed to {} {}: {}", operation, name, e.getMessage());
    }
  }

  @Override
  public void close() {
    CompletableFuture<Boolean> inFlight;
    synchronized (this) {
      closed = true;
      inFlight = renewal;
    }
    clock.join(inFlight); // Otherwise a renewal could land after the release.
    runAndLogFailure("release", release);
  }
}
