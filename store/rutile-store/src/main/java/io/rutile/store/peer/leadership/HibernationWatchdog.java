package io.rutile.store.peer.leadership;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.raft.core.RaftNode;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.settings.ElectionConfig;

/**
 * Restarts Raft's timers in a hibernated region whose leader may have failed in a way that store
 * liveness does not resolve. Owned by: store loop.
 *
 * <p>A follower that is awake and hears nothing from its leader sends the leader a wake-up message.
 * A live leader then puts the region back into hibernation before any election starts.
 */
public final class HibernationWatchdog {
  private final Replica replica;
  private final RaftNode node;
  private final Failover failover;
  private int unansweredTicks;
  private long silentTicks;
  private boolean leaderUnreachable;

  HibernationWatchdog(Replica replica, Failover failover) {
    this.replica = replica;
    this.node = replica.node();
    this.failover = failover;
  }

  /**
   * Checks on the leader of a hibernated follower. Called periodically, by which time a failover
   * has usually ended.
   *
   * @param probeLeader whether to probe the leader
   */
  public void checkLeader(boolean probeLeader) {
    if ((leaderUnreachable && failover.supportsLeader()) || failover.suspectsLeader()) {
      replica.wake();
    } else if (probeLeader) {
      sendProbe();
    }
  }

  private void sendProbe() {
    if (sendToLeader(ExtraMessageType.MsgCheckStalePeer)) {
      unansweredTicks = Math.max(1, unansweredTicks);
    } else {
      replica.wake();
    }
  }

  public boolean isWaiting() {
    return unansweredTicks > 0;
  }

  /** Called for an append, a heartbeat or a reply to {@link #sendProbe}. */
  public void onMessageFrom(long from) {
    if (from == node.leaderId()) {
      unansweredTicks = 0;
      silentTicks = 0;
      leaderUnreachable = false;
    }
  }

  public void tick() {
    ElectionConfig config = replica.store().config().election();
    if (node.isQuiesced()) {
      if (isWaiting() && ++unansweredTicks > config.electionTicks()) {
        replica.wake();
      }
      return;
    }
    unansweredTicks = 0;
    if (!node.isLeader()
        && node.leaderId() != 0
        && ++silentTicks < config.electionTicks()
        && silentTicks % (config.heartbeatTicks() + 1) == 0) {
      sendToLeader(ExtraMessageType.MsgRegionWakeUp);
    }
  }

  public void onUnreachable(long peerId) {
    leaderUnreachable |= node.leaderId() == peerId;
    if (node.isQuiesced()
        && !failover.isWatched(peerId)
        && (node.isLeader() || leaderUnreachable)) {
      replica.wake();
    }
  }

  /**
   * Wakes the region, since the client may have failed to reach the leader. All peers wake, so that
   * they become free to vote at the same time.
   */
  void onMisdirectedRequest() {
    if (node.isQuiesced()) {
      replica
          .messenger()
          .otherPeers()
          .forEach(other -> send(other, ExtraMessageType.MsgRegionWakeUp));
      replica.wake();
    }
  }

  private boolean sendToLeader(ExtraMessageType type) {
    Peer leader = replica.image().peer(node.leaderId());
    if (leader != null) {
      send(leader, type);
    }
    return leader != null;
  }

  private void send(Peer to, ExtraMessageType type) {
    replica.messenger().sendExtra(to, ExtraMessage.newBuilder().setType(type).build());
  }
}
