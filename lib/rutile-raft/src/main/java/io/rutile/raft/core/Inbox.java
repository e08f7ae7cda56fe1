package io.rutile.raft.core;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.raft.readonly.ReadRequest;
import io.rutile.raft.tracker.Progress;

/**
 * Dispatches incoming messages: first by term (paper 5.1), then by type and role. An irrelevant
 * message is dropped, as if the network had lost it.
 */
final class Inbox {
  private final PeerState peer;
  private final Elections elections;
  private final FollowerReplication followerReplication;
  private final Replication replication;
  private final Reads reads;
  private final Transfers transfers;

  Inbox(
      PeerState peer,
      Elections elections,
      FollowerReplication followerReplication,
      Replication replication,
      Reads reads,
      Transfers transfers) {
    this.peer = peer;
    this.elections = elections;
    this.followerReplication = followerReplication;
    this.replication = replication;
    this.reads = reads;
    this.transfers = transfers;
  }

  void step(Message message) {
    switch (message.getMsgType()) {
      case MsgHup, // The default when the type is unset.
          MsgBeat,
          MsgUnreachable,
          MsgSnapStatus,
          MsgCheckQuorum,
          MsgPropose,
          UNRECOGNIZED -> {}
      case MsgReadIndex -> onReadIndex(message);
      case MsgRequestVote, MsgRequestPreVote -> onVoteRequest(message);
      case MsgAppend,
          MsgAppendResponse,
          MsgRequestVoteResponse,
          MsgSnapshot,
          MsgHeartbeat,
          MsgHeartbeatResponse,
          MsgTransferLeader,
          MsgTimeoutNow,
          MsgReadIndexResp,
          MsgRequestPreVoteResponse -> {
        if (message.getTerm() >= peer.term()) {
          enterTermOf(message);
          dispatch(message);
        } else {
          respondToStaleTerm(message);
        }
      }
    }
  }

  /**
   * Becomes a follower if the message has a later term. The new leader is known only if it sent the
   * message.
   */
  private void enterTermOf(Message message) {
    boolean preVoteGranted =
        message.getMsgType() == MessageType.MsgRequestPreVoteResponse && !message.getReject();
    if (message.getTerm() > peer.term() && !preVoteGranted) {
      elections.becomeFollower(
          message.getTerm(), isFromLeader(message.getMsgType()) ? message.getFrom() : 0);
    }
  }

  private static boolean isFromLeader(MessageType type) {
    return type == MessageType.MsgAppend
        || type == MessageType.MsgHeartbeat
        || type == MessageType.MsgSnapshot;
  }

  /**
   * Tells a stale leader of the new term. The leader would not learn it otherwise, because peers
   * that have recently heard from a leader ignore vote requests.
   */
  private void respondToStaleTerm(Message message) {
    MessageType type = message.getMsgType();
    if (type == MessageType.MsgAppend || type == MessageType.MsgHeartbeat) {
      peer.outbox.send(peer.message(MessageType.MsgAppendResponse, message.getFrom()).build());
    }
  }

  private void onVoteRequest(Message request) {
    boolean isPreVote = request.getMsgType() == MessageType.MsgRequestPreVote;
    if (request.getTerm() < peer.term()) {
      if (isPreVote) {
        elections.rejectVote(request, true);
      }
      return;
    }
    if (elections.isUnderVoteEmbargo() && couldElectSuccessor(request, isPreVote)) {
      if (!elections.isForced(request)) {
        if (peer.role.kind() != RaftRole.LEADER
            && (isPreVote || request.getTerm() == peer.term())) {
          elections.deferRequest(request);
        }
        return;
      }
      peer.embargoTicks = 0;
    }
    if (request.getTerm() > peer.term() && !isPreVote) {
      elections.becomeFollower(request.getTerm(), 0);
    }
    elections.onVoteRequest(request);
  }

  /**
   * Whether granting the request could help elect a successor to the last known leader. The
   * request's term may equal ours, if another message has announced that term in the meantime.
   */
  private boolean couldElectSuccessor(Message request, boolean isPreVote) {
    return request.getTerm() > peer.term()
        || (!isPreVote && peer.vote() == 0 && peer.leaderId() == 0);
  }

  private void onReadIndex(Message message) {
    if (message.getEntriesCount() != 1) {
      return;
    }
    if (peer.role instanceof Leader leader) {
      reads.onRequest(leader, new ReadRequest(message.getFrom(), message.getEntries(0).getData()));
    }
  }

  private void dispatch(Message message) {
    switch (message.getMsgType()) {
      case MsgAppend, MsgHeartbeat, MsgSnapshot -> followerReplication.onLeaderMessage(message);
      case MsgRequestVoteResponse, MsgRequestPreVoteResponse -> elections.onVoteResponse(message);
      case MsgTimeoutNow -> {
        if (peer.role.kind() == RaftRole.FOLLOWER) {
          elections.onTimeoutNow(message);
        }
      }
      case MsgReadIndexResp -> {
        if (peer.role.kind() == RaftRole.FOLLOWER) {
          followerReplication.onReadIndexResponse(message);
        }
      }
      default -> {
        if (peer.role instanceof Leader leader) {
          dispatchToLeader(leader, message);
        }
      }
    }
  }

  private void dispatchToLeader(Leader leader, Message message) {
    Progress from = leader.progress.get(message.getFrom());
    if (from == null) {
      return; // The sender is not a member.
    }
    switch (message.getMsgType()) {
      case MsgAppendResponse -> {
        replication.onAppendResponse(leader, from, message);
        transfers.onAcknowledged(leader, from);
      }
      case MsgHeartbeatResponse -> {
        replication.onHeartbeatResponse(leader, from, message);
        reads.onHeartbeatResponse(leader, from, message);
        transfers.onHeartbeatResponse(leader, from);
      }
      case MsgTransferLeader -> transfers.begin(leader, message.getFrom());
      default ->
          throw new IllegalArgumentException(
              "not a message that a leader handles: " + message.getMsgType());
    }
  }
}
