package io.rutile.client.internal.route;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The kind of replica that a read is sent to first. After a failed attempt, it goes to the leader.
 */
public enum Replica {
  LEADER,
  /** A follower, which gets a read index from the leader before it responds. */
  FOLLOWER,
  /** Any voter, which serves the read locally if its safe ts has reached the read's timestamp. */
  STALE;

  /**
   * Returns the context of a first attempt.
   *
   * @param sequence a counter that spreads reads over the eligible peers
   */
  Context context(Route route, Predicate<Peer> avoided, int sequence) {
    List<Peer> eligible = new ArrayList<>();
    for (Peer peer : route.meta().getPeersList()) {
      boolean isLeader = peer.getId() == route.leader().getId();
      // A learner may still be empty, or belong to TiFlash.
      boolean hasData = peer.getRole() == PeerRole.Voter && !peer.getIsWitness();
      if (hasData && !avoided.test(peer) && (this == STALE || isLeader == (this == LEADER))) {
        eligible.add(peer);
      }
    }
    if (eligible.isEmpty()) {
      return route.context();
    }
    return route.context().toBuilder()
        .setPeer(eligible.get(Math.floorMod(sequence, eligible.size())))
        .setReplicaRead(this == FOLLOWER)
        .setStaleRead(this == STALE)
        .build();
  }
}
