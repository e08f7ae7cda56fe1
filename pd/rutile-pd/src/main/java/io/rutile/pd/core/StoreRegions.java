package io.rutile.pd.core;

import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The regions on one store, indexed by the role of its peer, and their total sizes. Immutable.
 *
 * @param followers regions whose peer on this store is a voter but not the leader
 * @param pending regions whose leader reports the peer on this store as pending
 * @param leaderSizeMib approximate size of the regions that this store leads
 * @param regionSizeMib approximate size of all regions on this store
 * @param witnesses the number of witness peers, which have no data
 */
public record StoreRegions(
    LongTree<Boolean> leaders,
    LongTree<Boolean> followers,
    LongTree<Boolean> learners,
    LongTree<Boolean> pending,
    long leaderSizeMib,
    long regionSizeMib,
    int witnesses) {
  public static final StoreRegions NONE =
      new StoreRegions(
          LongTree.empty(), LongTree.empty(), LongTree.empty(), LongTree.empty(), 0, 0, 0);

  /**
   * Collects a store's {@linkplain RegionInfo#inherited inherited} regions, which have no leader,
   * size or pending peer.
   */
  static final class InheritedBuilder {
    private final List<Long> followers = new ArrayList<>();
    private final List<Long> learners = new ArrayList<>();
    private int witnesses;

    /** Regions must be added in the order of their IDs. */
    void add(Long regionId, Peer peer) {
      (RegionInfo.isLearner(peer) ? learners : followers).add(regionId);
      witnesses += peer.getIsWitness() ? 1 : 0;
    }

    StoreRegions build() {
      return new StoreRegions(
          LongTree.empty(), setOf(followers), setOf(learners), LongTree.empty(), 0, 0, witnesses);
    }

    private static LongTree<Boolean> setOf(List<Long> ids) {
      return LongTree.ofSorted(ids, id -> id, _ -> Boolean.TRUE);
    }
  }

  public int leaderCount() {
    return leaders.size();
  }

  public int regionCount() {
    return leaders.size() + followers.size() + learners.size();
  }

  /** A peer's role and state on a store. At most one of leader, follower and learner is true. */
  record PeerRoles(
      boolean leader, boolean follower, boolean learner, boolean pending, boolean witness) {
    static @Nullable PeerRoles of(RegionInfo region, long storeId) {
      Peer peer = region.peerOnStore(storeId);
      if (peer == null) {
        return null;
      }
      boolean isLeader = region.leaderStoreId() == storeId;
      boolean learner = !isLeader && RegionInfo.isLearner(peer);
      return new PeerRoles(
          isLeader,
          !isLeader && !learner,
          learner,
          region.isPending(peer.getId()),
          peer.getIsWitness());
    }
  }

  /** Returns a copy with one region's contribution changed from {@code old} to {@code updated}. */
  StoreRegions change(
      long regionId,
      @Nullable PeerRoles old,
      long oldSize,
      @Nullable PeerRoles updated,
      long newSize) {
    long leaderSize = leaderSizeMib;
    long size = regionSizeMib;
    int witnessCount = witnesses;
    if (old != null) {
      leaderSize -= old.leader ? oldSize : 0;
      size -= oldSize;
      witnessCount -= old.witness ? 1 : 0;
    }
    if (updated != null) {
      leaderSize += updated.leader ? newSize : 0;
      size += newSize;
      witnessCount += updated.witness ? 1 : 0;
    }
    return new StoreRegions(
        updateMembership(
            leaders, regionId, old != null && old.leader, updated != null && updated.leader),
        updateMembership(
            followers, regionId, old != null && old.follower, updated != null && updated.follower),
        updateMembership(
            learners, regionId, old != null && old.learner, updated != null && updated.learner),
        updateMembership(
            pending, regionId, old != null && old.pending, updated != null && updated.pending),
        leaderSize,
        size,
        witnessCount);
  }

  private static LongTree<Boolean> updateMembership(
      LongTree<Boolean> set, long id, boolean wasMember, boolean isMember) {
    if (wasMember == isMember) {
      return set;
    }
    return isMember ? set.put(id, Boolean.TRUE) : set.remove(id);
  }
}
