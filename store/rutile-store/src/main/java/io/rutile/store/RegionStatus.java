package io.rutile.store;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A recent view of one of this store's peers.
 *
 * @param peer this store's peer
 * @param leader the known leader, or null
 * @param term Raft term
 * @param appliedIndex index of the last applied entry
 * @param dataIndex no applied entry after this one has changed the region's data or range
 * @param hibernating whether the peer has stopped ticking
 * @param bucketBounds the encoded start keys of its buckets, then the region's end key; empty if it
 *     has none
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
