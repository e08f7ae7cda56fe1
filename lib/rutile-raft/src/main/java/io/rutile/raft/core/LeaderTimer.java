package io.rutile.raft.core;

import io.rutile.proto.eraftpb.MessageType;
import io.rutile.raft.quorum.Vote;
import io.rutile.raft.quorum.VoteLookup;
import io.rutile.raft.quorum.VoteResult;
import io.rutile.raft.tracker.Progress;
import java.util.function.Predicate;

/** A leader's timers: heartbeats, the transfer timeout and check-quorum. */
final class LeaderTimer {
  private final PeerState peer;
  private final Elections elections;
  private final Transfers transfers;

  LeaderTimer(PeerState peer, Elections elections, Transfers transfers) {
    this.peer = peer;
    this.elections = elections;
    this.transfers = transfers;
  }

  void tick(Leader leader) {
    if (++leader.ticksSinceHeartbeat >= peer.config.heartbeatTicks()) {
      leader.heartbeatDue = true;
    }
    transfers.tick(leader);
    if (++leader.ticksSinceQuorumCheck >= peer.config.electionTicks()) {
      leader.ticksSinceQuorumCheck = 0;
      if (peer.config.checkQuorum() && !quorumWasActive(leader)) {
        elections.becomeFollower(peer.term(), 0);
      }
    }
  }

  void stepDownIfQuorumInactive(Leader leader) {
    int timeout = peer.config.electionTicks();
    if (isQuorum(leader, progress -> progress.silentTicks(peer.now) < timeout)) {
      return;
    }
    Progress successor = null;
    for (int i = 0; i < leader.progress.size(); i++) {
      Progress member = leader.progress.at(i);
      if (member.id() != peer.id
          && peer.configuration.isVoter(member.id())
          && (successor == null || member.match() > successor.match())) {
        successor = member;
      }
    }
    elections.becomeFollower(peer.term(), 0);
    if (successor != null) { // No index is needed, because this peer will not lead this term again.
      peer.outbox.send(peer.message(MessageType.MsgTimeoutNow, successor.id()).build());
    }
  }

  /** Whether a quorum has responded within the last election timeout (thesis 6.2). */
  private boolean quorumWasActive(Leader leader) {
    return isQuorum(leader, peer::isActive);
  }

  private boolean isQuorum(Leader leader, Predicate<Progress> isActive) {
    VoteLookup activity =
        id -> {
          Progress progress = leader.progress.get(id);
          boolean active = id == peer.id || (progress != null && isActive.test(progress));
          return active ? Vote.YES : Vote.NO;
        };
    return peer.quorum().vote(activity) == VoteResult.WON;
  }
}
