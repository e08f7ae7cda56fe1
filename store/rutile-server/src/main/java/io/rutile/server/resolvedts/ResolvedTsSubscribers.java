package io.rutile.server.resolvedts;

import io.rutile.proto.metapb.Region;
import java.time.Duration;
import java.util.function.LongPredicate;

/**
 * Consumers that need the resolved ts of some regions more often than replicas do. Called by any
 * thread; must not block.
 */
public interface ResolvedTsSubscribers {
  /** Whether no region is followed. */
  boolean isEmpty();

  boolean isSubscribed(long regionId);

  /** The time between two rounds. */
  Duration interval();

  /** Called when a periodic round begins; selects the followed regions that are due in it. */
  default LongPredicate beginRound() {
    return this::isSubscribed;
  }

  /** Called when the region, in this epoch, is resolved up to the timestamp. */
  void onResolved(Region region, long timestamp);

  ResolvedTsSubscribers NONE =
      new ResolvedTsSubscribers() {
        @Override
        public boolean isEmpty() {
          return true;
        }

        @Override
        public boolean isSubscribed(long regionId) {
          return false;
        }

        @Override
        public Duration interval() {
          return Duration.ofDays(1);
        }

        @Override
        public void onResolved(Region region, long timestamp) {}
      };
}
