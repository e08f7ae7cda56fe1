package io.rutile.server.resolvedts;

import io.rutile.proto.metapb.Region;
import java.time.Duration;
import java.util.function.LongPredicate;

/**
 * Consumers, such as CDC and log backup, that need the resolved ts of some regions more often than
 * replicas do. A round is one attempt to advance the resolved ts. Called by any thread; must not
 * block.
 */
public interface ResolvedTsSubscribers {
  /** Returns whether no region is subscribed to. */
  boolean isEmpty();

  boolean isSubscribed(long regionId);

  /** The time between two rounds. */
  Duration interval();

  /**
   * Called when a periodic round begins. Returns a predicate for the IDs of the subscribed regions
   * that are due in this round.
   */
  default LongPredicate beginRound() {
    return this::isSubscribed;
  }

  /** Called when the region, in this epoch, is resolved up to the timestamp. */
  void onResolved(Region region, long timestamp);
}
