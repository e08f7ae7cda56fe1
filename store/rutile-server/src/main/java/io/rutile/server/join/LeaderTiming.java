package io.rutile.server.join;

import io.rutile.store.settings.ElectionConfig;
import java.time.Duration;

/**
 * A store's leader lease and election timeout. Every store's lease must be shorter than every other
 * store's election timeout. Otherwise two leaders of a region could serve reads, one of them with
 * stale data.
 *
 * @param lease {@code raft-store-max-leader-lease}
 * @param election {@code raft-base-tick-interval} times {@code raft-election-timeout-ticks}
 */
public record LeaderTiming(Duration lease, Duration election) {
  static LeaderTiming of(ElectionConfig config) {
    return new LeaderTiming(Duration.ofNanos(config.leaseNanos()), config.timeout());
  }

  boolean isCompatibleWith(LeaderTiming other) {
    return lease.compareTo(other.election) < 0 && other.lease.compareTo(election) < 0;
  }
}
