package io.rutile.store.peer.leadership;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import io.rutile.proto.replicationmodepb.RegionReplicationState;
import io.rutile.proto.replicationmodepb.RegionReplicationStatus;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.quorum.CommitGroups;
import io.rutile.raft.tracker.ProgressState;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import io.rutile.store.transport.ReplicationView;
import java.util.HashSet;
import java.util.Set;

/**
 * Applies PD's DR auto-sync state to a region, by deciding whether commits wait for both data
 * centres. Owned by: store loop.
 *
 * <ul>
 *   <li>sync, async_wait: commits wait.
 *   <li>async, and majority mode: commits do not wait.
 *   <li>sync_recover: a leader that finds the other data centre lagging lets it catch up, and makes
 *       commits wait once the lag is small. When both data centres have every committed entry, the
 *       leader reports that to PD, which returns to sync once all regions have reported.
 * </ul>
 *
 * <p>Later leaders must honour such a report, but cannot tell whether one was sent. So in
 * sync_recover a new leader's commits wait from the start. Only if the other data centre needs a
 * snapshot can the leader conclude that no report was sent, and commit by majority until that data
 * centre has caught up.
 */
public final class DrCommitMode {
  /** The most entries that the other data centre may lack when commits begin to wait for it. */
  private static final long MAX_CATCH_UP_LAG = 50;

  private final Replica replica;
  private final RegionHeartbeat heartbeat;
  private ReplicationView view;

  /**
   * In sync_recover, whether the other data centre must catch up before commits wait for it. Set
   * only on a leader.
   */
  private boolean remoteBehind;

  /** Whether both data centres have every committed entry, and later commits wait for both. */
  private boolean fullyReplicated;

  DrCommitMode(Replica replica, RegionHeartbeat heartbeat) {
    this.heartbeat = heartbeat;
    this.replica = replica;
    this.view = replica.store().replication().view();
    apply();
  }

  /** Applies a change of the DR state, the stores' labels or the region's members. */
  public void refresh() {
    ReplicationView current = replica.store().replication().view();
    if (current.stateId() != view.stateId()) {
      remoteBehind = replica.node().isLeader();
    }
    if (!current.equals(view)) {
      view = current;
      replica.wake();
    }
    fullyReplicated = false;
    apply();
  }

  void onStepDown() {
    remoteBehind = false;
    fullyReplicated = false;
    apply();
  }

  private boolean requiresBothSites() {
    return switch (view.state()) {
      case SYNC, ASYNC_WAIT, UNRECOGNIZED -> true;
      case SYNC_RECOVER -> !remoteBehind;
      case ASYNC -> false;
    };
  }

  private CommitGroups groups() {
    return view.groupsOf(replica.image().region());
  }

  private void apply() {
    replica
        .node()
        .replication()
        .setCommitGroups(requiresBothSites() ? groups() : CommitGroups.NONE);
    heartbeat
        .reporter()
        .onReplication(
            RegionReplicationStatus.newBuilder()
                .setStateId(view.stateId())
                .setState(
                    fullyReplicated
                        ? RegionReplicationState.INTEGRITY_OVER_LABEL
                        : RegionReplicationState.SIMPLE_MAJORITY)
                .build());
  }

  /** Whether PD is waiting for this region to catch up, so that it must not hibernate. */
  public boolean isCatchingUp() {
    return view.state() != DRAutoSyncState.ASYNC && !fullyReplicated;
  }

  public void tick() {
    RaftNode node = replica.node();
    if (!isCatchingUp() || !node.isLeader()) {
      return;
    }
    if (requiresBothSites()) {
      fullyReplicated = node.replication().isCommittedIn(groups(), 0);
      remoteBehind = !fullyReplicated && needsSnapshot();
    } else {
      remoteBehind = !node.replication().isCommittedIn(groups(), MAX_CATCH_UP_LAG);
    }
    apply();
    if (fullyReplicated) {
      heartbeat.report();
    }
  }

  /** Whether only one data centre has voters that do not need a snapshot. */
  private boolean needsSnapshot() {
    Set<Long> upToDateGroups = new HashSet<>();
    for (PeerProgress progress : replica.node().status().progress()) {
      Peer member = replica.image().peer(progress.id());
      if (member != null
          && RegionImage.isVoter(member)
          && progress.state() != ProgressState.SNAPSHOT
          && progress.next() >= replica.storage().firstIndex()) {
        upToDateGroups.add(view.groupOf(member.getStoreId()));
      }
    }
    return upToDateGroups.size() == 1;
  }
}
