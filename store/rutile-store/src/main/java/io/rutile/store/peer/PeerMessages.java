package io.rutile.store.peer;

import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.RaftMessage;

/**
 * What peers of one region tell each other beside Raft. Owned by: store loop. Every such message
 * may be lost; those that this store does not know mean nothing.
 */
final class PeerMessages {
  private final Replica replica;
  private final PeerMerge merge;
  private final LeaderWatch leaderWatch;
  private final Hibernation hibernation;
  private final PeerSnapshots snapshots;
  private final HashVotes votes;

  PeerMessages(
      Replica replica,
      PeerMerge merge,
      LeaderWatch leaderWatch,
      Hibernation hibernation,
      PeerSnapshots snapshots,
      HashVotes votes) {
    this.votes = votes;
    this.replica = replica;
    this.merge = merge;
    this.leaderWatch = leaderWatch;
    this.hibernation = hibernation;
    this.snapshots = snapshots;
  }

  void on(RaftMessage message) {
    ExtraMessage extra = message.getExtraMsg();
    long from = message.getFromPeer().getId();
    switch (extra.getType()) {
      case MsgWantRollbackMerge ->
          merge.onWantRollback(message.getFromPeer(), extra.getIndex(), !extra.getWaitData());
      case MsgCheckStalePeer -> leaderWatch.answer(message);
      case MsgCheckStalePeerResponse -> {
        hibernation.onSignOfLife(from);
        leaderWatch.onAnswer(message);
      }
      case MsgHibernateRequest -> hibernation.onRequest(from, extra.getIndex());
      case MsgHibernateResponse -> hibernation.onResponse(from, extra.getIndex());
      case MsgSnapGenPrecheckResponse ->
          snapshots.onPrecheck(from, extra.getSnapGenPrecheckPassed());
      case MsgAvailabilityRequest -> votes.onMessage(message);
      case MsgRegionWakeUp -> replica.wake();
      default -> {}
    }
  }
}
