package io.rutile.store.disk;

import io.rutile.base.clock.Clock;
import io.rutile.proto.errorpb.ServerIsBusy;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Suspends region changes during a volume snapshot backup, in which each store's volume is copied
 * at a different time. Regions keep their ranges, peers and logs, and ingest no SSTs. Leaders are
 * transferred only in an emergency or for a shutdown. Writes continue, and a merge that has started
 * may finish.
 *
 * <p>The suspension is a lease that the client must keep renewing. Thread-safe.
 */
public final class RegionChangeGate {
  private record Lease(long untilNanos) {}

  private final Clock clock;
  private final AtomicReference<@Nullable Lease> lease = new AtomicReference<>();

  public RegionChangeGate(Clock clock) {
    this.clock = clock;
  }

  /** Starts or renews the lease. Returns whether it was already held. */
  public boolean suspend(Duration length) {
    return isValid(lease.getAndSet(new Lease(clock.monotonicNanos() + length.toNanos())));
  }

  /** Releases the lease. Returns whether it was held. */
  public boolean resume() {
    return isValid(lease.getAndSet(null));
  }

  public boolean isSuspended() {
    return isValid(lease.get());
  }

  private boolean isValid(@Nullable Lease candidate) {
    return candidate != null && candidate.untilNanos() - clock.monotonicNanos() > 0;
  }

  /**
   * The error for a region change, with the remaining time as its backoff; null if changes are
   * allowed.
   */
  public @Nullable RegionErrorException errorIfSuspended() {
    Lease current = lease.get();
    if (current == null) {
      return null;
    }
    long remainingNanos = current.untilNanos() - clock.monotonicNanos();
    return remainingNanos <= 0
        ? null
        : RegionErrors.serverIsBusy(
            ServerIsBusy.newBuilder()
                .setReason(
                    "region changes are suspended while a volume snapshot backup is being prepared")
                .setBackoffMs(TimeUnit.NANOSECONDS.toMillis(remainingNanos) + 1)
                .build());
  }
}
