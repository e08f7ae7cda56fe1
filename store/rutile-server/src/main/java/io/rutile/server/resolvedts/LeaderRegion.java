package io.rutile.server.resolvedts;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.LeaderInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.region.RegionContext;
import io.rutile.txn.resolvedts.RegionResolver;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * A region that this store leads, in one term and epoch. A range change creates a new resolver,
 * which rescans the locks, because the old resolver would never see the release of locks on keys
 * that have left the region.
 */
record LeaderRegion(Region region, long term, RegionResolver resolver) {

  /** Returns the updated region, which keeps its resolver if the range is unchanged. */
  LeaderRegion withRegion(Region changed) {
    return sameRange(changed)
        ? new LeaderRegion(changed, term, resolver)
        : new LeaderRegion(changed, term, resolver.successor());
  }

  /**
   * Returns a function that gives the resolved ts of any range of the region. Locks outside a range
   * do not hold it back, except during a flashback, whose single lock covers all the keys that it
   * rewrites.
   */
  ToLongFunction<KeyRange> resolveRanges(long timestamp) {
    if (region.getIsInFlashback()) {
      long regionResolvedTs = resolver.resolve(timestamp);
      return _ -> regionResolvedTs;
    }
    return resolver.resolveRanges(timestamp);
  }

  long id() {
    return region.getId();
  }

  /** Whether the region overlaps [start, end), a range of encoded keys. */
  boolean overlaps(byte[] start, byte[] end) {
    return Bytes.overlap(
        region.getStartKey().toByteArray(), region.getEndKey().toByteArray(), start, end);
  }

  private boolean sameRange(Region other) {
    return region.getStartKey().equals(other.getStartKey())
        && region.getEndKey().equals(other.getEndKey());
  }

  RegionContext context(Peer self) {
    return RegionContext.of(
        Context.newBuilder()
            .setRegionId(region.getId())
            .setRegionEpoch(region.getRegionEpoch())
            .setPeer(self)
            .build());
  }

  LeaderInfo.Builder info(Peer self) {
    return LeaderInfo.newBuilder()
        .setRegionId(region.getId())
        .setPeerId(self.getId())
        .setTerm(term)
        .setRegionEpoch(region.getRegionEpoch());
  }

  /**
   * Returns whether the voters on these stores form a quorum. In a joint state, they must form a
   * quorum of both configurations.
   */
  boolean isQuorum(Set<Long> stores) {
    int incoming = 0;
    int incomingVotes = 0;
    int outgoing = 0;
    int outgoingVotes = 0;
    for (Peer peer : region.getPeersList()) {
      int vote = stores.contains(peer.getStoreId()) ? 1 : 0;
      switch (peer.getRole()) {
        case Voter -> {
          incoming++;
          incomingVotes += vote;
          outgoing++;
          outgoingVotes += vote;
        }
        case IncomingVoter -> {
          incoming++;
          incomingVotes += vote;
        }
        case DemotingVoter -> {
          outgoing++;
          outgoingVotes += vote;
        }
        case Learner, UNRECOGNIZED -> {}
      }
    }
    return incomingVotes * 2 > incoming && outgoingVotes * 2 > outgoing;
  }
}
