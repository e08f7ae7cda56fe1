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
 * Regions stay what they are while the volumes of all stores are copied, each at a moment of its
 * own: they keep their ranges, members, leaders and logs, and take in no files. Writes go on, and a
 * merge that has begun may end.
 *
 * <p>It lasts as long as somebody asks for, who has to ask again and again. Safe for use by any
 * thread.
 */
public final class Standstill {
  private record Lease(long untilNanos) {}

  private final Clock clock;
  private final AtomicReference<@Nullable Lease> lease = new AtomicReference<>();

  public Standstill(Clock clock) {
    this.clock = clock;
  }

  /** Begins it, or lets it last from now on as long as that; returns whether it was there. */
  public boolean hold(Duration length) {
    return isValid(lease.getAndSet(new Lease(clock.monotonicNanos() + length.toNanos())));
  }

  /** Returns whether it was there. */
  public boolean end() {
    return isValid(lease.getAndSet(null));
  }

  public boolean holds() {
    return isValid(lease.get());
  }

  private boolean isValid(@Nullable Lease one) {
    return one != null && one.untilNanos() - clock.monotonicNanos() > 0;
  }

  /** Why regions cannot change now, and for how long yet; null when they can. */
  public @Nullable RegionErrorException refusal() {
    Lease current = lease.get();
    if (current == null) {
      return null;
    }
    long left = current.untilNanos() - clock.monotonicNanos();
    return left <= 0
        ? null
        : RegionErrors.serverIsBusy(
            ServerIsBusy.newBuilder()
                .setReason(
                    "region changes are suspended while a volume snapshot backup is being prepared")
                .setBackoffMs(TimeUnit.NANOSECONDS.toMillis(left) + 1)
                .build());
  }
}
