package io.rutile.pd.core;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.PeerStats;
import io.rutile.proto.replicationmodepb.RegionReplicationStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One region as its leader last reported it. Immutable.
 *
 * <p>A peer counts as a learner while its role is Learner, and as a voter in every other role,
 * including the joint consensus roles. The leader, once known, is one of the peers.
 *
 * <p>A region that was loaded from disk or inherited from an earlier PD leader is not {@linkplain
 * #isReported reported}. It may be stale, so it serves only to route clients: it has no {@link
 * #leader}, which keeps checkers and schedulers away from it, and any heartbeat replaces it.
 */
public final class RegionInfo {
  private final Region meta;
  private final byte[] startKey;
  private final byte[] endKey;
  private final @Nullable Peer leader;
  private final boolean reported;
  private final long term;
  private final List<PeerStats> downPeers;
  private final List<Peer> pendingPeers;
  private final RegionFlow flow;
  private final RegionReplicationStatus replicationStatus;

  public RegionInfo(
      Region meta,
      @Nullable Peer leader,
      long term,
      List<PeerStats> downPeers,
      List<Peer> pendingPeers,
      RegionFlow flow,
      RegionReplicationStatus replicationStatus) {
    this.meta = meta;
    this.startKey = meta.getStartKey().toByteArray();
    this.endKey = meta.getEndKey().toByteArray();
    this.leader = leader;
    this.reported = leader != null;
    this.term = term;
    this.downPeers = downPeers;
    this.pendingPeers = pendingPeers;
    this.flow = flow;
    this.replicationStatus = replicationStatus;
  }

  private RegionInfo(Region meta, @Nullable Peer leaderHint) {
    this.meta = meta;
    this.startKey = meta.getStartKey().toByteArray();
    this.endKey = meta.getEndKey().toByteArray();
    this.leader = leaderHint;
    this.reported = false;
    this.term = 0;
    this.downPeers = List.of();
    this.pendingPeers = List.of();
    this.flow = RegionFlow.NONE;
    this.replicationStatus = RegionReplicationStatus.getDefaultInstance();
  }

  /** A region that has not sent a heartbeat to this PD leader. */
  public static RegionInfo inherited(Region meta, @Nullable Peer leaderHint) {
    return new RegionInfo(meta, leaderHint);
  }

  /** A region without statistics; it counts as reported if it has a leader. */
  public static RegionInfo ofMeta(Region meta, @Nullable Peer leader) {
    return new RegionInfo(
        meta,
        leader,
        0,
        List.of(),
        List.of(),
        RegionFlow.NONE,
        RegionReplicationStatus.getDefaultInstance());
  }

  public long id() {
    return meta.getId();
  }

  public Region meta() {
    return meta;
  }

  /** The caller must not modify the array. */
  public byte[] startKey() {
    return startKey;
  }

  /** Empty if unbounded. The caller must not modify the array. */
  public byte[] endKey() {
    return endKey;
  }

  public boolean contains(byte[] key) {
    return Bytes.inRange(key, startKey, endKey);
  }

  /** Whether {@code key} is before the end key. */
  boolean endsAfter(byte[] key) {
    return endKey.length == 0 || Bytes.compare(key, endKey) < 0;
  }

  /** Whether [start, end) lies within the region; an empty end is unbounded. */
  public boolean encloses(byte[] start, byte[] end) {
    return Bytes.compare(startKey, start) <= 0
        && (endKey.length == 0 || (end.length > 0 && Bytes.compare(end, endKey) <= 0));
  }

  public boolean hasSameRange(RegionInfo other) {
    return Bytes.compare(startKey, other.startKey) == 0 && Bytes.compare(endKey, other.endKey) == 0;
  }

  public RegionEpoch epoch() {
    return meta.getRegionEpoch();
  }

  /** Whether this PD leader has had a heartbeat from the region. */
  public boolean isReported() {
    return reported;
  }

  /** The leader that sent the last heartbeat; null until the region has reported. */
  public @Nullable Peer leader() {
    return reported ? leader : null;
  }

  /** The peer for clients to try first: the leader, or the last one an earlier PD leader knew. */
  public Peer leaderHint() {
    return leader == null ? Peer.getDefaultInstance() : leader;
  }

  public long leaderStoreId() {
    return reported && leader != null ? leader.getStoreId() : 0;
  }

  /** Raft term of the report, 0 when unknown. */
  public long term() {
    return term;
  }

  public List<PeerStats> downPeers() {
    return downPeers;
  }

  public List<Peer> pendingPeers() {
    return pendingPeers;
  }

  public RegionFlow flow() {
    return flow;
  }

  /** Approximate size in MiB. */
  public long sizeMib() {
    return flow.sizeMib();
  }

  /** Whether the region has no keys and the minimum reportable size. */
  public boolean isEmpty() {
    return flow.sizeMib() <= 1 && flow.keys() == 0;
  }

  public RegionReplicationStatus replicationStatus() {
    return replicationStatus;
  }

  public List<Peer> peers() {
    return meta.getPeersList();
  }

  public @Nullable Peer peer(long peerId) {
    for (Peer peer : meta.getPeersList()) {
      if (peer.getId() == peerId) {
        return peer;
      }
    }
    return null;
  }

  public @Nullable Peer peerOnStore(long storeId) {
    for (Peer peer : meta.getPeersList()) {
      if (peer.getStoreId() == storeId) {
        return peer;
      }
    }
    return null;
  }

  public boolean isPending(long peerId) {
    for (Peer peer : pendingPeers) {
      if (peer.getId() == peerId) {
        return true;
      }
    }
    return false;
  }

  public boolean isDown(long peerId) {
    for (PeerStats stats : downPeers) {
      if (stats.getPeer().getId() == peerId) {
        return true;
      }
    }
    return false;
  }

  /** Whether the store's peer is down or pending, and so should not become the leader. */
  public boolean isDownOrPendingOn(long storeId) {
    Peer peer = peerOnStore(storeId);
    return peer != null && (isDown(peer.getId()) || isPending(peer.getId()));
  }

  public static boolean isLearner(Peer peer) {
    return peer.getRole() == PeerRole.Learner;
  }

  public List<Peer> voters() {
    List<Peer> voters = new ArrayList<>(meta.getPeersCount());
    for (Peer peer : meta.getPeersList()) {
      if (!isLearner(peer)) {
        voters.add(peer);
      }
    }
    return voters;
  }

  public List<Peer> learners() {
    List<Peer> learners = new ArrayList<>(1);
    for (Peer peer : meta.getPeersList()) {
      if (isLearner(peer)) {
        learners.add(peer);
      }
    }
    return learners;
  }

  public boolean inJointState() {
    for (Peer peer : meta.getPeersList()) {
      if (peer.getRole() == PeerRole.IncomingVoter || peer.getRole() == PeerRole.DemotingVoter) {
        return true;
      }
    }
    return false;
  }

  /** Whether no peer is down or pending. */
  public boolean isHealthy() {
    return downPeers.isEmpty() && pendingPeers.isEmpty();
  }

  public RegionInfo withLeader(Peer changed) {
    return new RegionInfo(meta, changed, term, downPeers, pendingPeers, flow, replicationStatus);
  }

  public RegionInfo withFlow(RegionFlow changed) {
    return new RegionInfo(
        meta, leader(), term, downPeers, pendingPeers, changed, replicationStatus);
  }

  /** Whether the persisted metadata differs. */
  public boolean metaDiffers(RegionInfo other) {
    return !meta.equals(other.meta);
  }

  @Override
  public String toString() {
    return "region "
        + id()
        + " ["
        + Bytes.hex(startKey)
        + ", "
        + Bytes.hex(endKey)
        + ") epoch "
        + epoch().getConfVer()
        + "/"
        + epoch().getVersion();
  }
}
