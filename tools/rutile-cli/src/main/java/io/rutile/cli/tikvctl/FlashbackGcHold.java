package io.rutile.cli.tikvctl;

import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Manages the service safe point that protects a flashback's target version from GC. Unlike the
 * hold of a backup, it outlives a failed run by a day, because the regions stay closed until the
 * flashback is resumed, and that needs the same version.
 *
 * <p>A flashback checks it before each region, but renews it only once a minute, since a renewal is
 * a replicated write in PD.
 *
 * <p>Owned by: the command's thread.
 */
final class FlashbackGcHold {
  private static final Duration TTL = Duration.ofHours(24);
  private static final long RENEWAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final PdClient pd;
  private final Clock clock;
  private final Map<Long, Long> renewedNanosByVersion = new HashMap<>();

  FlashbackGcHold(PdClient pd, Clock clock) {
    this.pd = pd;
    this.clock = clock;
  }

  /**
   * Sets or renews a service safe point at {@code version}, and returns the current safe point. If
   * that is already above {@code version}, the service safe point is removed.
   */
  long tryHold(long version) {
    long now = clock.monotonicNanos();
    Long renewed = renewedNanosByVersion.get(version);
    long safePoint = 0;
    if (renewed == null || now - renewed >= RENEWAL_NANOS) {
      safePoint = update(version, TTL);
      renewedNanosByVersion.put(version, now);
    }
    // A client may advance the safe point without regard to service safe points.
    safePoint = Math.max(safePoint, PdClient.await(pd.getGcSafePoint()));
    if (safePoint > version) {
      release(version);
    }
    return safePoint;
  }

  void release(long version) {
    renewedNanosByVersion.remove(version);
    update(version, Duration.ZERO);
  }

  private long update(long version, Duration ttl) {
    return PdClient.await(
        pd.updateServiceGcSafePoint("rutile-flashback-" + version, ttl.toSeconds(), version));
  }
}
