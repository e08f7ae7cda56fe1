package io.rutile.store.loop;

import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.LocalRecords;
import java.util.HashMap;
import java.util.Map;

/**
 * Passes a merge target's catch-up request to the source peer, once it is initialized. If the
 * source was destroyed first, the target cannot apply the merge and needs a snapshot. Owned by: the
 * sources' store loop.
 */
final class PendingMergeSources {
  private final StoreContext store;
  private final PeerHost host;
  private final Map<Long, Peer> peers;
  private final Map<Long, StoreCommand.CatchUp> requests = new HashMap<>();

  PendingMergeSources(StoreContext store, PeerHost host, Map<Long, Peer> peers) {
    this.store = store;
    this.host = host;
    this.peers = peers;
  }

  void add(StoreCommand.CatchUp request) {
    if (!deliver(request)) {
      requests.put(request.regionId(), request);
    }
  }

  void retry() {
    requests.values().removeIf(this::deliver);
  }

  private boolean deliver(StoreCommand.CatchUp request) {
    Peer peer = peers.get(request.regionId());
    if (peer != null && peer.image().initialized()) {
      peer.catchUp(request);
      return true;
    }
    RegionLocalState stored = LocalRecords.regionState(store.engine(), request.regionId());
    if (stored == null || stored.getState() != PeerState.Tombstone) {
      return false;
    }
    host.apply(new ApplyCommand.SourceLost(request.targetId(), request.regionId()));
    return true;
  }
}
