package io.rutile.server.resolvedts;

import io.rutile.proto.metapb.Region;
import java.time.Duration;
import java.util.function.LongPredicate;

/**
 * Those who want the resolved timestamps of some regions sooner than replicas need them. Called by
 * any thread; must not block.
 */
public interface Followers {
  /** Whether nobody follows any region. */
  boolean isEmpty();

  boolean follows(long regionId);

  /** The time between two rounds. */
  Duration interval();

  /** Called when a periodic round begins; selects the followed regions that are due in it. */
  default LongPredicate beginRound() {
    return this::follows;
  }

  /** The region, in this epoch, is resolved up to the timestamp. */
  void onResolved(Region region, long timestamp);

  Followers NONE =
      new Followers() {
        @Override
        public boolean isEmpty() {
          return true;
        }

        @Override
        public boolean follows(long regionId) {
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
