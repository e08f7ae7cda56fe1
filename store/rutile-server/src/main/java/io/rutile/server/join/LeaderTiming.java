package io.rutile.server.join;

import io.rutile.store.settings.ElectionConfig;
import java.time.Duration;

/**
 * How long leaders of a store may read without asking, and after how long a silence its peers vote
 * for another. The first must be the shorter one between any two stores: else two leaders of a
 * region would answer, one of them with old data.
 *
 * @param lease {@code raft-store-max-leader-lease}
 * @param election {@code raft-base-tick-interval} times {@code raft-election-timeout-ticks}
 */
public record LeaderTiming(Duration lease, Duration election) {
  static LeaderTiming of(ElectionConfig config) {
    return new LeaderTiming(Duration.ofNanos(config.leaseNanos()), config.timeout());
  }

  boolean fits(LeaderTiming other) {
    return lease.compareTo(other.election) < 0 && other.lease.compareTo(election) < 0;
  }
}
