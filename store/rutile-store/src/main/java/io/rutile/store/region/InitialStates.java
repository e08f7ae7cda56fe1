package io.rutile.store.region;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;

/**
 * The initial state of a region created by bootstrap, a split or unsafe recovery. Its log begins at
 * index 5 in term 5, so that an uninitialized peer, whose log begins at 0, always needs a snapshot.
 */
public final class InitialStates {
  public static final long LOG_INDEX = 5;
  public static final long LOG_TERM = 5;
  public static final RegionEpoch EPOCH =
      RegionEpoch.newBuilder().setVersion(1).setConfVer(1).build();

  private InitialStates() {}

  public static RegionLocalState regionState(Region region) {
    return RegionLocalState.newBuilder().setState(PeerState.Normal).setRegion(region).build();
  }

  public static RaftApplyState applyState() {
    return RaftApplyState.newBuilder()
        .setAppliedIndex(LOG_INDEX)
        .setCommitIndex(LOG_INDEX)
        .setCommitTerm(LOG_TERM)
        .setTruncatedState(RaftTruncatedState.newBuilder().setIndex(LOG_INDEX).setTerm(LOG_TERM))
        .build();
  }

  /** Adds the region state and apply state of a new region to the batch. */
  public static void put(WriteBatch batch, Region region) {
    batch.put(Cf.RAFT, LocalKeys.regionState(region.getId()), regionState(region).toByteArray());
    batch.put(Cf.RAFT, LocalKeys.applyState(region.getId()), applyState().toByteArray());
  }

  /** The initial Raft state, keeping any term and vote that the peer already has. */
  public static RaftLocalState raftState(RaftLocalState existing) {
    HardState hardState = existing.getHardState();
    return RaftLocalState.newBuilder()
        .setLastIndex(LOG_INDEX)
        .setHardState(
            hardState.toBuilder()
                .setTerm(Math.max(hardState.getTerm(), LOG_TERM))
                .setCommit(LOG_INDEX))
        .build();
  }

  /** The first region of a cluster: all keys, one peer. */
  public static Region firstRegion(long regionId, long peerId, long storeId) {
    return Region.newBuilder()
        .setId(regionId)
        .setRegionEpoch(EPOCH)
        .addPeers(Peer.newBuilder().setId(peerId).setStoreId(storeId))
        .build();
  }
}
