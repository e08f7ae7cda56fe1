package io.rutile.store;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A peer of this store as it was at some recent moment.
 *
 * @param peer this store's peer
 * @param leader the leader it knows, null when it knows none
 * @param term Raft term
 * @param appliedIndex index of the newest applied entry
 * @param dataIndex no applied entry after this one has changed the region's data or range
 * @param hibernating whether the peer keeps no timers
 * @param bucketBounds encoded keys at which its buckets begin, and the region's end; empty when it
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

  /** How a request names this peer, and the region in the epoch that it had. */
  public Context context() {
    return Context.newBuilder()
        .setRegionId(region.getId())
        .setRegionEpoch(region.getRegionEpoch())
        .setPeer(peer)
        .build();
  }
}
