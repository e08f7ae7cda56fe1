package io.rutile.store.region;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable copy of a region's metadata at one epoch, together with this store's peer. The
 * fields that hot paths need are already unpacked from the protobuf message.
 */
public final class RegionImage {
  private final Region region;
  private final long id;
  private final RegionEpoch epoch;
  private final Peer self;
  private final byte[] start;
  private final byte[] end;
  private final long version;
  private final long confVer;
  private final long[] peerIds;
  private final Peer[] peers;

  /** Creates an image. {@code self} is this store's peer, which need not be a member. */
  public RegionImage(Region region, Peer self) {
    this.region = region;
    this.id = region.getId();
    this.epoch = region.getRegionEpoch();
    this.self = self;
    this.start = region.getStartKey().toByteArray();
    this.end = region.getEndKey().toByteArray();
    this.version = epoch.getVersion();
    this.confVer = epoch.getConfVer();
    this.peers = region.getPeersList().toArray(Peer[]::new);
    this.peerIds = region.getPeersList().stream().mapToLong(Peer::getId).toArray();
  }

  public Region region() {
    return region;
  }

  public Peer self() {
    return self;
  }

  public long id() {
    return id;
  }

  public RegionEpoch epoch() {
    return epoch;
  }

  public byte[] start() {
    return start;
  }

  public byte[] end() {
    return end;
  }

  public long version() {
    return version;
  }

  public long confVer() {
    return confVer;
  }

  /** Whether the local peer has been initialized, and so knows its region's range and members. */
  public boolean initialized() {
    return peerIds.length > 0;
  }

  public boolean contains(byte[] key) {
    return Bytes.inRange(key, start, end);
  }

  /** Whether the exclusive end key {@code key} (empty for unbounded) is within the region. */
  public boolean containsEnd(byte[] key) {
    if (key.length == 0) {
      return end.length == 0;
    }
    return Bytes.compare(key, start) > 0 && (end.length == 0 || Bytes.compare(key, end) <= 0);
  }

  public @Nullable Peer peer(long peerId) {
    for (int i = 0; i < peerIds.length; i++) {
      if (peerIds[i] == peerId) {
        return peers[i];
      }
    }
    return null;
  }

  public boolean isMember(long peerId) {
    for (long id : peerIds) {
      if (id == peerId) {
        return true;
      }
    }
    return false;
  }

  public @Nullable Peer peerOnStore(long storeId) {
    for (Peer peer : region.getPeersList()) {
      if (peer.getStoreId() == storeId) {
        return peer;
      }
    }
    return null;
  }

  /** The image of a changed region, with the local peer's new role. */
  public RegionImage with(Region changed) {
    Peer member = self;
    for (Peer peer : changed.getPeersList()) {
      if (peer.getId() == self.getId()) {
        member = peer;
      }
    }
    return new RegionImage(changed, member);
  }

  public static boolean isVoter(Peer peer) {
    return switch (peer.getRole()) {
      case Voter, IncomingVoter, DemotingVoter -> true;
      case Learner, UNRECOGNIZED -> false;
    };
  }

  @Override
  public String toString() {
    return "region "
        + id()
        + " ["
        + Bytes.hex(start)
        + ", "
        + Bytes.hex(end)
        + ") version "
        + version()
        + " conf_ver "
        + confVer()
        + " peer "
        + self.getId();
  }

  /**
   * Whether a majority of the voters matches. A joint state needs a majority of both the old and
   * the new voters.
   */
  public boolean isMajority(Predicate<Peer> matches) {
    return isMajority(matches, PeerRole.IncomingVoter)
        && isMajority(matches, PeerRole.DemotingVoter);
  }

  private boolean isMajority(Predicate<Peer> matches, PeerRole changing) {
    int voters = 0;
    int matching = 0;
    for (Peer member : region().getPeersList()) {
      if (member.getRole() == PeerRole.Voter || member.getRole() == changing) {
        voters++;
        matching += matches.test(member) ? 1 : 0;
      }
    }
    return matching > voters / 2;
  }
}
