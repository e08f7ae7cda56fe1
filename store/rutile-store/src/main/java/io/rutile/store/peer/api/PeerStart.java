package io.rutile.store.peer.api;

import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;

/**
 * What a peer begins with: its durable state, all of it default for a peer that a message created.
 *
 * @param fresh the peer never ran before, so it owes nobody a lease
 */
public record PeerStart(
    RegionHandle handle,
    RegionImage image,
    RegionLocalState state,
    RaftApplyState applyState,
    RaftLocalState raftState,
    boolean fresh) {

  /** Whether a leader may rely on what the peer acknowledged before this start. */
  public boolean mayOweLease(StoreContext store) {
    return !fresh && !store.config().election().allowUnsafeVoteAfterStart();
  }
}
