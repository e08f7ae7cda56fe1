package io.rutile.store;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The recent status of one of this store's peers.
 *
 * @param peer this store's peer
 * @param leader the known leader, or null
 * @param term the Raft term
 * @param appliedIndex the index of the last applied entry
 * @param dataIndex an index after which no applied entry has changed the region's data or range
 * @param hibernating whether the peer has stopped ticking
 * @param bucketBounds the encoded start keys of the region's buckets, then its end key; empty if it
 *     has no buckets
 */
public record RegionStatus(
    Region region,
    Peer peer,
    @Nullable Peer leader,
    long term,
    long appliedIndex,
    long dataIndex,
    boolean hibernating,
    List<byte[]> bucketBounds) {
  public boolean isLeader() {
    return leader != null && leader.getId() == peer.getId();
  }

  /** A request context for this peer, with the epoch in this status. */
  public Context context() {
    return Context.newBuilder()
        .setRegionId(region.getId())
        .setRegionEpoch(region.getRegionEpoch())
        .setPeer(peer)
        .build();
  }
}
