package io.rutile.store.loop;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.region.RegionImage;
import io.rutile.store.snapshot.SnapshotFiles;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves snapshots that overlap regions whose merge this store has missed. Owned by: its store
 * loop.
 *
 * <p>Each overlapping peer is asked, on its own loop, to yield (give up) its range. It agrees if it
 * has learned that it was merged, and then stops without touching its data. Once all of them have
 * yielded, the snapshot is installed, and the installation's first write tombstones them. Data that
 * the snapshot does not cover, because the region split after the merge, is kept like that of a
 * removed peer. The receiving peer is paused meanwhile, so that it cannot apply a merge that needs
 * one of those peers.
 */
final class SnapshotOverlaps {
  static final class PendingSnapshot {
    final Peer peer;
    final RaftMessage message;
    final List<RegionLocalState> yieldedRegions = new ArrayList<>();
    private final Set<Long> awaitedRegionIds = new HashSet<>();
    private boolean rejected;

    private PendingSnapshot(Peer peer, RaftMessage message) {
      this.peer = peer;
      this.message = message;
    }

    /** Whether every region has yielded its range. */
    boolean allYielded() {
      return !rejected;
    }
  }

  private final Map<Long, PendingSnapshot> pendingByRegion = new HashMap<>();

  /**
   * Asks the overlapping regions to yield their ranges.
   *
   * @param sendRequest sends a request to the loop that owns its region
   * @param replyTo the mailbox that receives the responses
   */
  void begin(
      Peer peer,
      RaftMessage message,
      List<RegionImage> others,
      Consumer<PeerCommand.YieldRange> sendRequest,
      Mailbox<StoreCommand> replyTo) {
    long target = message.getRegionId();
    Region region = SnapshotFiles.dataOf(message.getMessage().getSnapshot()).getRegion();
    PendingSnapshot pending = new PendingSnapshot(peer, message);
    pendingByRegion.put(target, pending);
    others.forEach(other -> pending.awaitedRegionIds.add(other.id()));
    for (RegionImage other : others) {
      sendRequest.accept(
          new PeerCommand.YieldRange(
              other.id(),
              region,
              state -> replyTo.offer(new StoreCommand.RangeYielded(target, other.id(), state))));
    }
  }

  boolean isWaiting(long regionId) {
    return pendingByRegion.containsKey(regionId);
  }

  /** Records a response. Returns the pending snapshot once all have responded, otherwise null. */
  @Nullable PendingSnapshot onResponse(StoreCommand.RangeYielded response) {
    PendingSnapshot pending = pendingByRegion.get(response.regionId());
    if (pending == null || !pending.awaitedRegionIds.remove(response.sourceId())) {
      return null;
    }
    RegionLocalState state = response.state();
    if (state == null) {
      pending.rejected = true;
    } else {
      pending.yieldedRegions.add(state);
    }
    if (!pending.awaitedRegionIds.isEmpty()) {
      return null;
    }
    pendingByRegion.remove(response.regionId());
    return pending;
  }
}
