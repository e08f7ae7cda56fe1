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
 * <p>Each overlapping peer is asked, on its own loop, to yield its range. It does so if it has
 * learned that it was merged, and stops without touching its data. Once all of them have yielded,
 * the snapshot is installed, and the installation's first write tombstones them. Rows that the
 * snapshot does not cover, because the region split after the merge, become a remnant. The
 * receiving peer is frozen meanwhile, so that it cannot apply a merge that needs one of those
 * peers.
 */
final class SnapshotOverlaps {
  static final class Wait {
    final Peer peer;
    final RaftMessage message;
    final List<RegionLocalState> gone = new ArrayList<>();
    private final Set<Long> open = new HashSet<>();
    private boolean refused;

    private Wait(Peer peer, RaftMessage message) {
      this.peer = peer;
      this.message = message;
    }

    /** Whether every region has yielded its range. */
    boolean isCleared() {
      return !refused;
    }
  }

  private final Map<Long, Wait> waits = new HashMap<>();

  /**
   * Asks the overlapping regions to yield their ranges.
   *
   * @param ask sends a request to the loop that owns its region
   * @param own the mailbox that receives the responses
   */
  void begin(
      Peer peer,
      RaftMessage message,
      List<RegionImage> others,
      Consumer<PeerCommand.YieldRange> ask,
      Mailbox<StoreCommand> own) {
    long target = message.getRegionId();
    Region region = SnapshotFiles.dataOf(message.getMessage().getSnapshot()).getRegion();
    Wait wait = new Wait(peer, message);
    waits.put(target, wait);
    others.forEach(other -> wait.open.add(other.id()));
    for (RegionImage other : others) {
      ask.accept(
          new PeerCommand.YieldRange(
              other.id(),
              region,
              state -> own.offer(new StoreCommand.RangeYielded(target, other.id(), state))));
    }
  }

  boolean isWaiting(long regionId) {
    return waits.containsKey(regionId);
  }

  /**
   * Records a response. Returns the pending snapshot once all regions have responded, otherwise
   * null.
   */
  @Nullable Wait onAnswer(StoreCommand.RangeYielded answer) {
    Wait wait = waits.get(answer.regionId());
    if (wait == null || !wait.open.remove(answer.sourceId())) {
      return null;
    }
    RegionLocalState state = answer.state();
    if (state == null) {
      wait.refused = true;
    } else {
      wait.gone.add(state);
    }
    if (!wait.open.isEmpty()) {
      return null;
    }
    waits.remove(answer.regionId());
    return wait;
  }
}
