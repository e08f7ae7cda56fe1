package io.rutile.raft.core;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.raft.readonly.ReadIndexQueue;
import io.rutile.raft.readonly.ReadRequest;
import io.rutile.raft.tracker.Progress;
import java.nio.ByteBuffer;

/**
 * A leader's heartbeat rounds, which confirm read indexes and leases (thesis 6.4).
 *
 * <p>Each heartbeat broadcast is a numbered round, and responses echo the number in their context.
 * A read waits for the round that starts with the next Ready.
 */
final class Reads {
  private final PeerState peer;

  Reads(PeerState peer) {
    this.peer = peer;
  }

  /** Queues a local or forwarded ReadIndex request. */
  void onRequest(Leader leader, ReadRequest request) {
    if (!peer.commitToCurrentTerm()) {
      leader.reads.defer(request);
      return;
    }
    leader.reads.add(request, peer.log.committed(), leader.lastRound + 1);
    leader.heartbeatDue = true;
  }

  /** Queues the reads that were waiting for the term's first commit. */
  void onTermCommitted(Leader leader) {
    ReadRequest request = leader.reads.pollDeferred();
    while (request != null) {
      onRequest(leader, request);
      request = leader.reads.pollDeferred();
    }
  }

  /** Broadcasts heartbeats if they are due. Returns the new round's number, or 0 if none began. */
  long sendHeartbeatsIfDue(Leader leader) {
    if (!leader.heartbeatDue) {
      return 0;
    }
    leader.heartbeatDue = false;
    leader.ticksSinceHeartbeat = 0;
    long round = ++leader.lastRound;
    ByteString context = ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, round));
    for (int i = 0; i < leader.progress.size(); i++) {
      Progress to = leader.progress.at(i);
      if (to.id() == peer.id) {
        to.updateAckedRound(round);
      } else {
        sendHeartbeat(to, context);
      }
    }
    confirmRounds(leader);
    return round;
  }

  /** Sends a heartbeat, with the commit index capped at the peer's match index. */
  private void sendHeartbeat(Progress to, ByteString context) {
    peer.outbox.send(
        peer.message(MessageType.MsgHeartbeat, to.id())
            .setCommit(Math.min(to.match(), peer.log.committed()))
            .setContext(context)
            .build());
  }

  void onHeartbeatResponse(Leader leader, Progress from, Message response) {
    if (response.getContext().size() == Long.BYTES) {
      from.updateAckedRound(response.getContext().asReadOnlyByteBuffer().getLong());
      confirmRounds(leader);
    }
  }

  /** Responds to the reads that were waiting for a round that a quorum has now acknowledged. */
  void confirmRounds(Leader leader) {
    long confirmed = Math.min(leader.lastRound, peer.quorum().committed(leader.progress.rounds()));
    if (confirmed <= leader.confirmedRound) {
      return;
    }
    leader.confirmedRound = confirmed;
    ReadIndexQueue.Confirmed read = leader.reads.poll(confirmed);
    while (read != null) {
      respond(read.request(), read.index());
      read = leader.reads.poll(confirmed);
    }
  }

  private void respond(ReadRequest request, long index) {
    if (request.from() == peer.id) {
      peer.addReadState(new ReadState(index, request.context()));
    } else {
      peer.outbox.send(
          peer.message(MessageType.MsgReadIndexResp, request.from())
              .setIndex(index)
              .addEntries(Entry.newBuilder().setData(request.context()))
              .build());
    }
  }
}
