package io.rutile.store.peer.admin;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.RaftStatus;
import io.rutile.raft.tracker.ProgressState;
import io.rutile.store.apply.MergePlan;
import io.rutile.store.apply.PeerChanges;
import io.rutile.store.peer.log.PeerStorage;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionHandle;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The preconditions for proposing PrepareMerge. Stateless.
 *
 * <p>They keep CommitMerge small and self-contained. CommitMerge carries the log gap: the entries
 * that some peer may lack. So every peer must be nearly up to date, and those entries must be
 * ordinary writes or log compactions.
 *
 * <p>A TiKV peer crashes its store unless it still has those entries when it applies PrepareMerge.
 * So every peer's log must reach the last snapshot that this leader has sent. It must also reach
 * this leader's term, which covers any snapshot from an earlier leader. A Rutile peer can still
 * request a snapshot later. A CommitMerge from its store then lacks part of the gap, and a store
 * that needed that part gets a snapshot of the target.
 */
final class MergeChecks {
  /** The share of the maximum entry size that CommitMerge may fill with the source's entries. */
  private static final double MAX_ENTRIES_FRACTION = 0.9;

  private MergeChecks() {}

  /** Returns why the region cannot be merged into {@code target} now, or null if it can. */
  static @Nullable String rejectionReason(Replica replica, Region target) {
    RaftNode node = replica.node();
    Region region = replica.image().region();
    if (!node.isLeader() || replica.appliedTerm() != node.term()) {
      return "the leader has not applied an entry of its current term yet";
    }
    if (replica.state() != PeerState.Normal || replica.adminProposals().isEpochChanging()) {
      return "another admin command is pending";
    }
    if (node.replication().hasPendingConf()
        || PeerChanges.isJoint(region)
        || region.getIsInFlashback()) {
      return "a conf change or a flashback is in progress";
    }
    if (!MergePlan.areAdjacent(region, target)) {
      return "the regions are not adjacent";
    }
    if (!onSameStores(region, target)) {
      return "the regions' peers are not on the same stores";
    }
    RegionHandle handle = replica.store().directory().handle(target.getId());
    ReadView view = handle == null ? null : handle.view();
    if (view == null || !view.image().epoch().equals(target.getRegionEpoch())) {
      return "the target region's epoch does not match";
    }
    if (view.flashbackStartTs() != 0) {
      return "the target region is in a flashback";
    }
    return checkLogGap(replica, node.status());
  }

  static boolean onSameStores(Region a, Region b) {
    Map<Long, PeerRole> roles = new HashMap<>();
    a.getPeersList().forEach(member -> roles.put(member.getStoreId(), member.getRole()));
    if (a.getPeersCount() != b.getPeersCount()) {
      return false;
    }
    for (Peer member : b.getPeersList()) {
      if (roles.get(member.getStoreId()) != member.getRole()) {
        return false;
      }
    }
    return true;
  }

  private static @Nullable String checkLogGap(Replica replica, RaftStatus status) {
    long maxGap = replica.store().config().peers().mergeMaxLogGap();
    long last = status.lastIndex();
    long matched = replica.node().replication().replicatedIndex();
    long committed = status.commit();
    for (PeerProgress progress : status.progress()) {
      if (progress.state() == ProgressState.SNAPSHOT) {
        return "a peer is waiting for a snapshot";
      }
      committed = Math.min(committed, progress.committed());
    }
    if (status.persisted() < last) {
      return "the leader has unpersisted log entries";
    }
    if (matched < replica.storage().firstIndex() - 1
        || committed < replica.storage().firstIndex() - 1) {
      return "a peer needs log entries that have been compacted";
    }
    if (last - matched > maxGap || last - committed > 2 * maxGap) {
      return "a peer is too far behind";
    }
    if (matched < replica.lastSentSnapshotIndex()
        || replica.storage().term(matched) != replica.node().term()) {
      return "a peer needs log entries that another peer may have replaced with a snapshot";
    }
    return checkGapEntries(replica, committed + 1, last, matched);
  }

  /**
   * Why the entries beyond the slowest peer's commit index prevent a merge, or null.
   *
   * @param matched the last entry that every peer has
   */
  private static @Nullable String checkGapEntries(
      Replica replica, long from, long to, long matched) {
    if (from > to) {
      return null;
    }
    long bytes = 0;
    for (Entry entry : replica.storage().entries(from, to + 1, Long.MAX_VALUE)) {
      bytes += entry.getSerializedSize();
      if (entry.getEntryType() != EntryType.EntryNormal || blocksMerge(entry, matched)) {
        return "the log gap contains a conf change or an admin command";
      }
    }
    return bytes > replica.store().config().log().entryMaxBytes() * MAX_ENTRIES_FRACTION
        ? "the log gap is too large in bytes"
        : null;
  }

  private static boolean blocksMerge(Entry entry, long matched) {
    RaftCmdRequest command = PeerStorage.commandOf(entry);
    AdminRequest admin = command.getAdminRequest();
    return command.hasAdminRequest()
        && (admin.getCmdType() != AdminCmdType.CompactLog
            || admin.getCompactLog().getCompactIndex() > matched);
  }
}
