package io.rutile.raft.core;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.raft.confchange.Configuration;
import io.rutile.raft.log.RaftInvariantException;
import java.util.List;

/**
 * The follower's side of replication: handles appends, heartbeats and snapshots, and forwards
 * requests to the leader (paper 5.3, 7).
 */
final class FollowerReplication {
  private final PeerState peer;
  private final Elections elections;

  FollowerReplication(PeerState peer, Elections elections) {
    this.peer = peer;
    this.elections = elections;
  }

  /** Handles an append, heartbeat or snapshot of the current term. */
  void onLeaderMessage(Message message) {
    Role.Follower follower = ensureFollower(message);
    elections.onLeaderContact(follower, message.getFrom());
    switch (message.getMsgType()) {
      case MsgAppend -> onAppend(message);
      case MsgHeartbeat -> onHeartbeat(message);
      case MsgSnapshot -> onSnapshot(message);
      default ->
          throw new IllegalArgumentException(
              "not a message that a leader sends: " + message.getMsgType());
    }
  }

  private Role.Follower ensureFollower(Message message) {
    if (peer.role instanceof Role.Follower follower) {
      return follower;
    }
    if (peer.role instanceof Leader) {
      throw new RaftInvariantException(
          "two leaders in term " + peer.term() + ": " + peer.id + " and " + message.getFrom());
    }
    Role.Follower follower = new Role.Follower(message.getFrom());
    elections.follow(follower);
    return follower;
  }

  private void onAppend(Message append) {
    if (peer.requestedSnapshot != 0) {
      sendSnapshotRequest(append.getFrom());
      return;
    }
    if (append.getIndex() < peer.log.committed()) {
      accept(append.getFrom(), peer.log.committed());
      return;
    }
    if (!peer.log.tryAppend(append.getIndex(), append.getLogTerm(), append.getEntriesList())) {
      reject(append);
      return;
    }
    long last = append.getIndex() + append.getEntriesCount();
    peer.log.commitTo(Math.min(append.getCommit(), last));
    accept(append.getFrom(), last);
  }

  private void accept(long leader, long index) {
    peer.outbox.sendAfterWrite(
        peer.message(MessageType.MsgAppendResponse, leader)
            .setIndex(index)
            .setCommit(peer.log.committed())
            .build());
  }

  /** Rejects with a hint of the last index that may match, so the leader probes once per term. */
  private void reject(Message append) {
    long hint =
        peer.log.lastIndexWithTermUpTo(
            Math.min(append.getIndex(), peer.log.lastIndex()), append.getLogTerm());
    peer.outbox.sendAfterWrite(
        peer.message(MessageType.MsgAppendResponse, append.getFrom())
            .setIndex(append.getIndex())
            .setReject(true)
            .setRejectHint(hint)
            .setLogTerm(Math.max(0, peer.log.termAt(hint)))
            .setCommit(peer.log.committed())
            .build());
  }

  /**
   * Handles a heartbeat. Its commit index never exceeds what this peer has acknowledged, so a
   * commit index beyond the log means that acknowledged entries were lost.
   */
  private void onHeartbeat(Message heartbeat) {
    peer.log.commitTo(heartbeat.getCommit());
    if (peer.requestedSnapshot != 0) {
      sendSnapshotRequest(heartbeat.getFrom());
    }
    peer.outbox.send(
        peer.message(MessageType.MsgHeartbeatResponse, heartbeat.getFrom())
            .setContext(heartbeat.getContext())
            .setCommit(peer.log.committed())
            .build());
  }

  private void onSnapshot(Message message) {
    if (restore(message.getSnapshot())) {
      accept(message.getFrom(), peer.log.lastIndex());
    } else {
      accept(message.getFrom(), peer.log.committed());
    }
  }

  private boolean restore(Snapshot snapshot) {
    SnapshotMetadata meta = snapshot.getMetadata();
    if (meta.getIndex() < peer.log.committed()) {
      return false;
    }
    Configuration configuration = Configuration.from(meta.getConfState());
    if (!configuration.isMember(peer.id)) {
      return false; // The snapshot was meant for a peer that has been removed.
    }
    // A snapshot older than the requested index would discard acknowledged entries.
    boolean requested = peer.requestedSnapshot != 0 && meta.getIndex() >= peer.requestedSnapshot;
    if (!requested && peer.log.matches(meta.getIndex(), meta.getTerm())) {
      peer.log.commitTo(meta.getIndex());
      return false;
    }
    peer.log.restore(snapshot);
    peer.configuration = configuration;
    peer.requestedSnapshot = 0;
    return true;
  }

  /**
   * Asks the leader for a snapshot because this peer's data is unusable. The request is dropped
   * when the term changes.
   *
   * @throws RaftException if a snapshot cannot be requested now
   */
  void requestSnapshot() {
    long leader = peer.leaderId();
    if (leader == 0 || leader == peer.id) {
      throw RaftException.requestSnapshotDropped("the leader is unknown");
    }
    if (peer.log.hasPendingSnapshot() || peer.requestedSnapshot != 0) {
      throw RaftException.requestSnapshotDropped("a snapshot is already pending");
    }
    if (peer.log.lastTerm() != peer.term()) {
      throw RaftException.requestSnapshotDropped("the log has no entry of the current term yet");
    }
    peer.requestedSnapshot = peer.log.lastIndex();
    sendSnapshotRequest(leader);
  }

  private void sendSnapshotRequest(long leader) {
    peer.outbox.sendAfterWrite(
        peer.message(MessageType.MsgAppendResponse, leader)
            .setIndex(peer.log.committed())
            .setReject(true)
            .setRejectHint(peer.log.lastIndex())
            .setLogTerm(peer.log.lastTerm())
            .setRequestSnapshot(peer.requestedSnapshot)
            .setCommit(peer.log.committed())
            .build());
  }

  /** Implements {@link RaftNode#catchUp}. Sends no acknowledgment. */
  boolean catchUp(List<Entry> entries, long commit) {
    if (peer.log.hasPendingSnapshot()) {
      return false;
    }
    List<Entry> missing =
        entries.stream().filter(entry -> entry.getIndex() > peer.log.committed()).toList();
    if (!missing.isEmpty()) {
      long prevIndex = missing.getFirst().getIndex() - 1;
      long prevTerm = peer.log.termAt(prevIndex);
      // An entry of a later term is not the one that precedes them.
      if (prevTerm == -1 || prevTerm > missing.getFirst().getTerm()) {
        return false;
      }
      Entry last = missing.getLast();
      if (last.getTerm() > peer.term()) {
        elections.becomeFollower(last.getTerm(), 0);
      } else if (peer.role instanceof Leader && !peer.log.matches(commit, last.getTerm())) {
        throw new RaftInvariantException(
            "leader " + peer.id + " of term " + peer.term() + " lacks committed entry " + commit);
      }
      peer.log.tryAppend(prevIndex, prevTerm, missing);
    }
    peer.log.commitTo(commit);
    return true;
  }

  void forwardReadIndex(ByteString context) {
    long leader = peer.leaderId();
    if (leader != 0) {
      peer.outbox.send(
          peer.messageWithoutTerm(MessageType.MsgReadIndex, leader)
              .addEntries(Entry.newBuilder().setData(context))
              .build());
    }
  }

  /**
   * Handles a read index from the leader. A leader confirms reads only after it has committed in
   * its term, so the read index is committed. If the local entry at that index has the leader's
   * term, it is the same entry and can be committed too.
   */
  void onReadIndexResponse(Message response) {
    if (response.getEntriesCount() != 1) {
      return;
    }
    peer.addReadState(new ReadState(response.getIndex(), response.getEntries(0).getData()));
    if (peer.log.matches(response.getIndex(), response.getTerm())) {
      peer.log.commitTo(response.getIndex());
    }
  }

  void forwardTransfer(long transferee) {
    long leader = peer.leaderId();
    if (leader != 0) {
      peer.outbox.send(
          peer.message(MessageType.MsgTransferLeader, leader).setFrom(transferee).build());
    }
  }
}
