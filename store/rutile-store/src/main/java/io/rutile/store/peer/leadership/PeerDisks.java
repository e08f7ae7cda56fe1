package io.rutile.store.peer.leadership;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.WriteBatchData.DiskFull;
import io.rutile.store.disk.DiskSpace.Usage;
import io.rutile.store.pd.Admission;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How full the disks are on which a region's peers live, by what their messages say, and what
 * follows for writes. Owned by: store loop.
 *
 * <p>A write needs room at the leader and at a majority. A leader without room hands over to a peer
 * that has some, when one is up to date: with it the region takes writes again.
 */
public final class PeerDisks {

  private final Replica replica;

  /** Peers whose disks are not as empty as they should be. */
  private final Map<Long, Usage> lowSpace = new HashMap<>();

  PeerDisks(Replica replica) {
    this.replica = replica;
  }

  /** Another peer's message says how full its disk is; most say nothing, for it has room. */
  public void onMessage(RaftMessage message) {
    if (message.getDiskUsageValue() == 0 && lowSpace.isEmpty()) {
      return;
    }
    Usage usage =
        switch (message.getDiskUsage()) {
          case Normal, UNRECOGNIZED -> Usage.NORMAL;
          case AlmostFull -> Usage.ALMOST_FULL;
          case AlreadyFull -> Usage.ALREADY_FULL;
        };
    if (usage != Usage.NORMAL) {
      lowSpace.put(message.getFromPeer().getId(), usage);
    } else {
      lowSpace.remove(message.getFromPeer().getId());
    }
  }

  /** Why there is no room for a write, null when there is. */
  public @Nullable RegionErrorException refusal(DiskFull allowed) {
    StoreContext store = replica.store();
    Usage own = store.disk().usage();
    if (!allows(own, allowed)) {

      return RegionErrors.diskFull(
          List.of(store.storeId()),
          own == Usage.ALMOST_FULL ? "disk is almost full" : "disk is already full");
    }
    if (lowSpace.isEmpty()
        || replica.image().isMajority(member -> allows(usageOf(member), allowed))) {
      return null;
    }
    replica.wake(); // in its sleep it would never hear that there is room again
    List<Long> stores = new ArrayList<>();
    for (Peer member : replica.image().region().getPeersList()) {
      if (!allows(usageOf(member), allowed)) {
        stores.add(member.getStoreId());
      }
    }
    return RegionErrors.diskFull(stores, "disk is full on a majority of peers");
  }

  /** Whether this store's own disk is too full for such a write. */
  public boolean isLocalFull(DiskFull allowed) {
    return !allows(replica.store().disk().usage(), allowed);
  }

  /** The other voters that are not short of space. */
  List<Peer> votersWithSpace() {
    return replica.messenger().others().stream()
        .filter(member -> RegionImage.isVoter(member) && usageOf(member) == Usage.NORMAL)
        .toList();
  }

  /** Whether the member has room for ordinary writes, as far as is known. */
  public boolean hasRoom(Peer member) {
    boolean self = member.getId() == replica.peerId();
    return Admission.acceptsWrites(self ? replica.store().disk().usage() : usageOf(member));
  }

  /** The other peers whose last message said that they are short of space. */
  public List<Peer> shortOfSpace() {
    return lowSpace.isEmpty()
        ? List.of()
        : replica.image().region().getPeersList().stream()
            .filter(member -> usageOf(member) != Usage.NORMAL)
            .toList();
  }

  /** Whether the peer could take writes if it led. */
  boolean mayLead(Peer member) {
    return usageOf(member) != Usage.ALREADY_FULL;
  }

  private Usage usageOf(Peer member) {
    return lowSpace.getOrDefault(member.getId(), Usage.NORMAL);
  }

  private static boolean allows(Usage usage, DiskFull allowed) {
    return switch (usage) {
      case NORMAL -> true;
      case ALMOST_FULL -> allowed != DiskFull.NOT_ALLOWED;
      case ALREADY_FULL -> allowed == DiskFull.ALREADY_FULL;
    };
  }
}
