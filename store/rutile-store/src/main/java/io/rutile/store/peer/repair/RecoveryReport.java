package io.rutile.store.peer.repair;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.raft.core.RaftStatus;
import io.rutile.store.pd.RegionReporter;
import io.rutile.store.peer.log.PeerStorage;
import io.rutile.store.peer.log.Replica;
import java.util.List;

/** Builds a peer's report for PD's unsafe recovery. Stateless. */
final class RecoveryReport {
  private RecoveryReport() {}

  /**
   * PD ranks the survivors by term, then by index, so the reported term is that of the last entry.
   * The current term would favor a lagging peer that has merely seen a new leader's term.
   *
   * @param isEpochChanging whether the peer has proposed an epoch change that is not applied yet
   */
  static PeerReport of(Replica replica, boolean isForceLeader, boolean isEpochChanging) {
    RaftStatus status = replica.node().status();
    return PeerReport.newBuilder()
        .setRaftState(
            RaftLocalState.newBuilder()
                .setLastIndex(status.lastIndex())
                .setHardState(
                    HardState.newBuilder()
                        .setTerm(
                            Math.max(
                                replica.node().replication().lastTerm(), replica.appliedTerm()))
                        .setCommit(status.commit())))
        .setRegionState(
            RegionLocalState.newBuilder()
                .setState(replica.state())
                .setRegion(replica.image().region()))
        .setIsForceLeader(isForceLeader)
        .setIsServing(!isEpochChanging && isServing(replica))
        .addAllPendingPeers(pendingPeers(replica, status))
        .setHasCommitMerge(hasCommitMerge(replica, status))
        .setAppliedIndex(replica.appliedIndex())
        .build();
  }

  private static List<Long> pendingPeers(Replica replica, RaftStatus status) {
    return RegionReporter.pendingPeers(
            replica.image().region(), status, replica.storage().firstIndex() - 1)
        .stream()
        .map(peer -> peer.getId())
        .toList();
  }

  private static boolean isServing(Replica replica) {
    return replica.node().isLeader()
        && replica.appliedTerm() == replica.node().term()
        && replica.state() == PeerState.Normal
        && !replica.isRecovering()
        && !replica.isDataMissing();
  }

  /** Whether the log holds an unapplied CommitMerge, whose source must then be kept. */
  private static boolean hasCommitMerge(Replica replica, RaftStatus status) {
    long from = Math.max(replica.appliedIndex() + 1, replica.storage().firstIndex());
    if (from > status.persisted()) {
      return false;
    }
    for (Entry entry : replica.storage().entries(from, status.persisted() + 1, Long.MAX_VALUE)) {
      if (entry.getEntryType() == EntryType.EntryNormal
          && PeerStorage.commandOf(entry).getAdminRequest().getCmdType()
              == AdminCmdType.CommitMerge) {
        return true;
      }
    }
    return false;
  }
}
