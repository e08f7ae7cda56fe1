package io.rutile.raft.core;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.raft.confchange.ConfChangeException;
import io.rutile.raft.confchange.ConfChanger;
import io.rutile.raft.confchange.Configuration;
import io.rutile.raft.core.ProposalDroppedException.Reason;
import io.rutile.raft.tracker.Progress;
import io.rutile.raft.tracker.Progress.SendKind;

/**
 * Conf changes, which are proposed one at a time and take effect when applied (thesis, chapter 4).
 *
 * <p>The log may hold at most one unapplied change. A new leader does not scan its log, so it
 * assumes that a change is pending until it has applied all entries of earlier terms.
 */
final class Membership {
  private final PeerState peer;
  private final Elections elections;
  private final Replication replication;
  private final Reads reads;

  Membership(PeerState peer, Elections elections, Replication replication, Reads reads) {
    this.peer = peer;
    this.elections = elections;
    this.replication = replication;
    this.reads = reads;
  }

  long propose(Leader leader, ByteString context, ConfChangeV2 change) {
    if (replication.hasPendingConf(leader)) {
      throw new ProposalDroppedException(Reason.CONF_CHANGE_PENDING);
    }
    if (peer.configuration.isJoint() != ConfChanger.leavesJoint(change)) {
      throw new ProposalDroppedException(Reason.WRONG_JOINT_STATE);
    }
    try {
      ConfChanger.apply(peer.configuration, change);
    } catch (ConfChangeException e) {
      throw new ProposalDroppedException(Reason.INVALID_CONF_CHANGE);
    }
    long index =
        replication.propose(leader, EntryType.EntryConfChangeV2, context, change.toByteString());
    leader.pendingConfIndex = index;
    return index;
  }

  /**
   * Adopts an applied change. If a snapshot is pending, the change precedes it, and the snapshot's
   * configuration already includes it.
   */
  ConfState apply(ConfChangeV2 change) {
    if (peer.log.hasPendingSnapshot()) {
      return peer.configuration.toConfState();
    }
    peer.configuration = ConfChanger.apply(peer.configuration, change);
    if (peer.role instanceof Leader leader) {
      onChanged(leader);
    }
    return peer.configuration.toConfState();
  }

  private void onChanged(Leader leader) {
    Configuration configuration = peer.configuration;
    addNewMembers(leader, configuration);
    if (!peer.mayLead()) {
      stepDown(leader, configuration);
      return;
    }
    removeOldMembers(leader, configuration);
    replication.advanceCommit(leader);
    leader.scheduleSendToAll(SendKind.ENTRIES);
    reads.confirmRounds(leader);
    if (leader.transferee != 0 && !configuration.isVoter(leader.transferee)) {
      leader.transferee = 0;
    }
  }

  /**
   * Adds progress for new members. Each starts as active, so that it can get a snapshot and does
   * not fail check-quorum.
   */
  private void addNewMembers(Leader leader, Configuration configuration) {
    for (long id : configuration.members()) {
      if (leader.progress.get(id) == null) {
        long changeIndex = peer.log.applied() + 1;
        Progress added = replication.newProgress(id, changeIndex, peer.log.lastIndex() + 1);
        added.markActive(peer.now);
        leader.progress.add(added);
        leader.scheduleSend(added, SendKind.APPEND);
      }
    }
  }

  private static void removeOldMembers(Leader leader, Configuration configuration) {
    for (int i = leader.progress.size() - 1; i >= 0; i--) {
      long id = leader.progress.at(i).id();
      if (!configuration.isMember(id)) {
        leader.progress.remove(id);
      }
    }
  }

  /**
   * A leader that is no longer a voter steps down (thesis 4.2.2). It first broadcasts the commit
   * index, so that the others can apply the change without waiting for the next leader.
   */
  private void stepDown(Leader leader, Configuration configuration) {
    leader.scheduleSendToAll(SendKind.APPEND);
    replication.sendDueAppends(leader);
    removeOldMembers(leader, configuration);
    elections.becomeFollower(peer.term(), 0);
  }

  /** Leaves an auto-leave joint configuration once the change that entered it is applied. */
  void onApplied(Leader leader) {
    if (peer.configuration.autoLeave() && peer.log.applied() >= leader.pendingConfIndex) {
      leader.pendingConfIndex =
          replication.append(leader, Entry.newBuilder().setEntryType(EntryType.EntryConfChangeV2));
    }
  }
}
