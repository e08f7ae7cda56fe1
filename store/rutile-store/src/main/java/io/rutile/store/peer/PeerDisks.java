package io.rutile.store.peer;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.WriteBatchData.DiskFull;
import io.rutile.store.disk.DiskSpace.Usage;
import io.rutile.store.pd.Admission;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * How full the disks are on which a region's peers live, by what their messages say, and what
 * follows for writes. Owned by: store loop.
 *
 * <p>A write needs room at the leader and at a majority. A leader without room hands over to a peer
 * that has some, when one is up to date: with it the region takes writes again.
 */
final class PeerDisks {
  private static final long LEAVE_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Replica replica;
  private final Consumer<TransferLeader> handOver;

  /** Peers whose disks are not as empty as they should be. */
  private final Map<Long, Usage> filled = new HashMap<>();

  private long leftNanos;
  private boolean left;

  /**
   * @param handOver has one of the named peers take over leadership
   */
  PeerDisks(Replica replica, Consumer<TransferLeader> handOver) {
    this.replica = replica;
    this.handOver = handOver;
  }

  /** Another peer's message says how full its disk is; most say nothing, for it has room. */
  void onMessage(RaftMessage message) {
    if (message.getDiskUsageValue() == 0 && filled.isEmpty()) {
      return;
    }
    Usage usage =
        switch (message.getDiskUsage()) {
          case Normal, UNRECOGNIZED -> Usage.NORMAL;
          case AlmostFull -> Usage.ALMOST_FULL;
          case AlreadyFull -> Usage.ALREADY_FULL;
        };
    if (usage != Usage.NORMAL) {
      filled.put(message.getFromPeer().getId(), usage);
    } else {
      filled.remove(message.getFromPeer().getId());
    }
  }

  /** Why there is no room for a write, null when there is. */
  @Nullable RegionErrorException refusal(DiskFull allowed) {
    StoreContext store = replica.store();
    Usage own = store.disk().usage();
    if (!takes(own, allowed)) {
      leave();
      return RegionErrors.diskFull(
          List.of(store.storeId()),
          own == Usage.ALMOST_FULL ? "disk is almost full" : "disk is already full");
    }
    if (filled.isEmpty() || replica.image().isMajority(member -> takes(usageOf(member), allowed))) {
      return null;
    }
    replica.wake(); // in its sleep it would never hear that there is room again
    List<Long> stores = new ArrayList<>();
    for (Peer member : replica.image().region().getPeersList()) {
      if (!takes(usageOf(member), allowed)) {
        stores.add(member.getStoreId());
      }
    }
    return RegionErrors.diskFull(stores, "disk is full on a majority of peers");
  }

  /** Whether the member has room for ordinary writes, as far as is known. */
  boolean hasRoom(Peer member) {
    boolean self = member.getId() == replica.peerId();
    return Admission.acceptsWrites(self ? replica.store().disk().usage() : usageOf(member));
  }

  /** The other peers whose last message said that they are short of space. */
  List<Peer> shortOfSpace() {
    return filled.isEmpty()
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
    return filled.getOrDefault(member.getId(), Usage.NORMAL);
  }

  private static boolean takes(Usage usage, DiskFull allowed) {
    return switch (usage) {
      case NORMAL -> true;
      case ALMOST_FULL -> allowed != DiskFull.NOT_ALLOWED;
      case ALREADY_FULL -> allowed == DiskFull.ALREADY_FULL;
    };
  }

  private void leave() {
    long now = replica.host().turnNanos();
    if (left && now - leftNanos < LEAVE_AGAIN_NANOS) {
      return;
    }
    left = true;
    leftNanos = now;
    TransferLeader.Builder order = TransferLeader.newBuilder();
    for (Peer member : replica.image().region().getPeersList()) {
      if (member.getId() != replica.peerId()
          && RegionImage.isVoter(member)
          && usageOf(member) == Usage.NORMAL) {
        order.addPeers(member);
      }
    }
    if (order.getPeersCount() > 0) {
      handOver.accept(order.build());
    }
  }
}
