package io.rutile.client.internal.route;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import java.util.function.Predicate;

/**
 * A region and the peer that is believed to lead it. Immutable. Routes are compared by identity, so
 * invalidating a route or changing its leader has no effect once the region cache holds a newer
 * one.
 */
public final class Route {
  private final Region meta;
  private final byte[] start;
  private final byte[] end;
  private final Context context;

  /** How many peers have been tried without success since PD named the leader. */
  private final int failedAttempts;

  public Route(Region meta, Peer leader, Keyspace keyspace) {
    this(
        meta,
        keyspace.boundToRequestKey(meta.getStartKey()),
        keyspace.boundToRequestKey(meta.getEndKey()),
        contextOf(meta, leader).toBuilder().setApiVersion(keyspace.apiVersion()).build(),
        0);
  }

  private Route(Region meta, byte[] start, byte[] end, Context context, int failedAttempts) {
    this.meta = meta;
    this.start = start;
    this.end = end;
    this.context = context;
    this.failedAttempts = failedAttempts;
  }

  public static Context contextOf(Region region, Peer peer) {
    return Context.newBuilder()
        .setRegionId(region.getId())
        .setRegionEpoch(region.getRegionEpoch())
        .setPeer(peer)
        .build();
  }

  public Region meta() {
    return meta;
  }

  public Peer leader() {
    return context.getPeer();
  }

  /** Returns the first request key of the region. */
  public byte[] start() {
    return start;
  }

  /** Returns the request key after the region; empty for the last region. */
  public byte[] end() {
    return end;
  }

  /** Returns the context of a request for the leader. */
  public Context context() {
    return context;
  }

  public boolean contains(byte[] requestKey) {
    return Bytes.inRange(requestKey, start, end);
  }

  /** Returns whether the region extends to an upper bound. An empty bound means infinity. */
  public boolean reaches(byte[] bound) {
    return end.length == 0 || (bound.length > 0 && Bytes.compare(end, bound) >= 0);
  }

  /** Returns whether the region is empty because both bounds fall between two encoded keys. */
  boolean isEmpty() {
    return !meta.getEndKey().isEmpty() && Bytes.compare(start, end) >= 0;
  }

  Route withLeader(Peer leader) {
    return withPeer(leader, failedAttempts);
  }

  /**
   * Returns this route with the next voter that is not avoided as the presumed leader. Keeps the
   * current peer if there is no such voter.
   */
  Route withNextPeer(Predicate<Peer> avoided) {
    int peers = meta.getPeersCount();
    int current = meta.getPeersList().indexOf(leader());
    for (int step = 1; step < peers; step++) {
      Peer candidate = meta.getPeers((current + step) % peers);
      if (candidate.getRole() != PeerRole.Learner && !avoided.test(candidate)) {
        return withPeer(candidate, failedAttempts + 1);
      }
    }
    return withPeer(leader(), failedAttempts + 1);
  }

  /** Returns whether as many attempts have failed as there are peers, so PD should be asked. */
  boolean isExhausted() {
    return failedAttempts >= meta.getPeersCount();
  }

  private Route withPeer(Peer peer, int newFailedAttempts) {
    return new Route(
        meta, start, end, context.toBuilder().setPeer(peer).build(), newFailedAttempts);
  }
}
