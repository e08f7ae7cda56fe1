package io.rutile.raft.core;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.raft.tracker.Progress;
import io.rutile.raft.tracker.Progress.SendKind;

/**
 * Leader transfer (Raft thesis 3.10): brings the target's log up to date, then sends it {@code
 * MsgTimeoutNow}. A transfer is aborted after an election timeout.
 *
 * <p>That message lets the target be elected despite the leader's lease, and it may arrive
 * arbitrarily late. It therefore carries the leader's last index, and a peer whose last index
 * differs ignores it. On an abort the leader appends an entry. Once every other voter has an entry
 * beyond that index, no voter can act on the message, and the lease is safe again.
 */
final class Transfers {
  private final PeerState peer;
  private final Replication replication;

  Transfers(PeerState peer, Replication replication) {
    this.peer = peer;
    this.replication = replication;
  }

  void begin(Leader leader, long target) {
    Progress progress = leader.progress.get(target);
    if (progress == null
        || target == peer.id
        || target == leader.transferee
        || !peer.configuration.isVoter(target)) {
      return;
    }
    leader.transferee = target;
    leader.ticksSinceTransfer = 0;
    if (!maybeSendTimeoutNow(leader, progress)) {
      leader.scheduleSend(progress, SendKind.APPEND);
    }
  }

  /** Called after each append response. */
  void onAcknowledged(Leader leader, Progress progress) {
    if (progress.id() == leader.transferee) {
      maybeSendTimeoutNow(leader, progress);
    } else if (leader.timeoutNowOutstanding
        && leader.transferee == 0
        && isTimeoutNowObsolete(leader)) {
      leader.timeoutNowOutstanding = false;
    }
  }

  /**
   * Continues the transfer on a heartbeat response, because a target that has restored a snapshot
   * may have no append left to acknowledge.
   */
  void onHeartbeatResponse(Leader leader, Progress progress) {
    if (progress.id() == leader.transferee && !leader.timeoutNowOutstanding) {
      maybeSendTimeoutNow(leader, progress);
    }
  }

  private boolean maybeSendTimeoutNow(Leader leader, Progress target) {
    long last = peer.log.lastIndex();
    if (!target.isCaughtUp(last)) {
      return false;
    }
    leader.timeoutNowOutstanding = true;
    leader.timeoutNowIndex = last;
    peer.outbox.send(peer.message(MessageType.MsgTimeoutNow, target.id()).setIndex(last).build());
    return true;
  }

  private boolean isTimeoutNowObsolete(Leader leader) {
    for (int i = 0; i < leader.progress.size(); i++) {
      Progress member = leader.progress.at(i);
      if (member.id() != peer.id
          && peer.configuration.isVoter(member.id())
          && member.match() <= leader.timeoutNowIndex) {
        return false;
      }
    }
    return true;
  }

  void tick(Leader leader) {
    if (leader.transferee != 0 && ++leader.ticksSinceTransfer >= peer.config.electionTicks()) {
      abort(leader);
    }
  }

  void abort(Leader leader) {
    leader.transferee = 0;
    if (leader.timeoutNowOutstanding) {
      replication.append(leader, Entry.newBuilder());
    }
  }
}
