package io.rutile.store.peer;

import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.RaftMessage;

/**
 * What peers of one region tell each other beside Raft. Owned by: store loop. Every such message
 * may be lost; those that this store does not know mean nothing.
 */
record PeerMessages(
    Replica replica,
    PeerMerge merge,
    LeaderWatch leaderWatch,
    Hibernation hibernation,
    LifeCheck lifeCheck,
    PeerSnapshots snapshots,
    HashVotes votes) {
  void on(RaftMessage message) {
    ExtraMessage extra = message.getExtraMsg();
    long from = message.getFromPeer().getId();
    switch (extra.getType()) {
      case MsgWantRollbackMerge ->
          merge.onWantRollback(message.getFromPeer(), extra.getIndex(), !extra.getWaitData());
      case MsgCheckStalePeer -> leaderWatch.answer(message);
      case MsgCheckStalePeerResponse -> {
        lifeCheck.onHeard(from);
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
