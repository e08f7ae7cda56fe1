package io.rutile.store.peer;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.raft.core.RaftNode;

/**
 * Wakes a hibernated peer when another may have failed in a way that store liveness does not see.
 * Owned by: store loop.
 */
final class LifeCheck {
  private final Replica replica;
  private final PeerLinks links;
  private int unansweredTicks;

  LifeCheck(Replica replica, PeerLinks links) {
    this.replica = replica;
    this.links = links;
  }

  /** A hibernated follower asks its leader for a sign of life. */
  void ask() {
    if (tellLeader(ExtraMessageType.MsgCheckStalePeer)) {
      unansweredTicks = Math.max(1, unansweredTicks);
    } else {
      replica.wake();
    }
  }

  boolean isWaiting() {
    return unansweredTicks > 0;
  }

  void onAnswer(long from) {
    if (from == replica.node().leaderId()) {
      unansweredTicks = 0;
    }
  }

  void tick() {
    if (!replica.node().isQuiesced()) {
      unansweredTicks = 0;
    } else if (isWaiting()
        && ++unansweredTicks > replica.store().config().election().electionTicks()) {
      replica.wake();
    }
  }

  /** That peer's store cannot be reached. */
  void onUnreachable(long peerId) {
    RaftNode node = replica.node();
    if (node.isQuiesced() && (node.isLeader() || node.leaderId() == peerId)) {
      replica.wake();
    }
  }

  /**
   * A client takes this peer for the leader, maybe because it cannot reach the leader. The whole
   * region wakes, and if the leader does not, another is elected.
   */
  void onTakenForLeader() {
    if (replica.node().isQuiesced()) {
      tellLeader(ExtraMessageType.MsgRegionWakeUp);
      replica.wake();
    }
  }

  private boolean tellLeader(ExtraMessageType type) {
    Peer leader = replica.image().peer(replica.node().leaderId());
    if (leader != null) {
      links.sendExtra(leader, ExtraMessage.newBuilder().setType(type).build());
    }
    return leader != null;
  }
}
