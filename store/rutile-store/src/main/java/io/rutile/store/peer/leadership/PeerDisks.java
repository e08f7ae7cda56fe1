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
 * The disk usage of a region's peers, as their messages report it. Owned by: store loop.
 *
 * <p>A write needs space on the leader and on a majority. A leader without space transfers
 * leadership to an up-to-date peer that has some.
 */
public final class PeerDisks {

  private final Replica replica;

  /** The peers whose usage is not normal. */
  private final Map<Long, Usage> lowSpace = new HashMap<>();

  PeerDisks(Replica replica) {
    this.replica = replica;
  }

  /** Records the sender's disk usage. Most messages omit it, which means normal. */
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

  /** Returns the error for a write that lacks disk space, otherwise null. */
  public @Nullable RegionErrorException checkDiskSpace(DiskFull allowed) {
    StoreContext store = replica.store();
    Usage localUsage = store.disk().usage();
    if (!allows(localUsage, allowed)) {

      return RegionErrors.diskFull(
          List.of(store.storeId()),
          localUsage == Usage.ALMOST_FULL ? "disk is almost full" : "disk is already full");
    }
    if (lowSpace.isEmpty()
        || replica.image().isMajority(member -> allows(usageOf(member), allowed))) {
      return null;
    }
    replica.wake(); // A hibernated leader would never learn that space was freed.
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
    return replica.messenger().otherPeers().stream()
        .filter(member -> RegionImage.isVoter(member) && usageOf(member) == Usage.NORMAL)
        .toList();
  }

  /** Whether the member has room for ordinary writes, as far as is known. */
  public boolean hasSpace(Peer member) {
    boolean self = member.getId() == replica.peerId();
    return Admission.acceptsWrites(self ? replica.store().disk().usage() : usageOf(member));
  }

  /** The other peers whose last message said that they are short of space. */
  public List<Peer> lowSpacePeers() {
    return lowSpace.isEmpty()
        ? List.of()
        : replica.image().region().getPeersList().stream()
            .filter(member -> usageOf(member) != Usage.NORMAL)
            .toList();
  }

  /** Whether the peer could take at least some writes if it led. */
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
