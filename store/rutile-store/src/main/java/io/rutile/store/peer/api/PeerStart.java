package io.rutile.store.peer.api;

import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;

/**
 * The durable state that a peer starts from. An uninitialized peer, created by an incoming message,
 * starts with default values.
 *
 * @param fresh whether the peer has never run, so that no leader's lease can rely on it
 */
public record PeerStart(
    RegionHandle handle,
    RegionImage image,
    RegionLocalState state,
    RaftApplyState applyState,
    RaftLocalState raftState,
    boolean fresh) {

  /** Whether a leader may rely on what the peer acknowledged before this start. */
  public boolean mayBeBoundByLease(StoreContext store) {
    return !fresh && !store.config().election().allowUnsafeVoteAfterStart();
  }
}
