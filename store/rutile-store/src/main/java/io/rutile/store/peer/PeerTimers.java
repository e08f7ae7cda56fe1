package io.rutile.store.peer;

import io.rutile.raft.core.RaftNode;
import io.rutile.store.settings.RaftstoreConfig;

/**
 * Everything that a peer does because time passes. Owned by: store loop.
 *
 * <p>A peer asks the loop for one tick at a time, and stops asking once it hibernates with nothing
 * pending. The loop's patrol then runs its periodic work.
 */
public final class PeerTimers {
  /** The components of the peer that keep time. */
  record Parts(
      Leadership leadership,
      ReadyHandler readies,
      PeerMerge merge,
      Hibernation hibernation,
      LifeCheck lifeCheck,
      Failover failover,
      LeaderWatch leaderWatch,
      Maintenance maintenance,
      GroupCommit groupCommit,
      ReadQueue reads,
      PeriodicWork periodic,
      MaxTsSync maxTs) {}

  private final Replica replica;
  private final RaftNode node;
  private final Parts parts;
  private RaftstoreConfig followed;
  private boolean requested;

  PeerTimers(Replica replica, Parts parts) {
    this.replica = replica;
    this.node = replica.node();
    this.parts = parts;
    this.followed = replica.store().config();
  }

  /** Requests the next tick if the peer needs it. Called after anything that may have woken it. */
  void arm() {
    if (!requested && needsTicks()) {
      requested = true;
      replica.requestTick();
    }
  }

  private boolean needsTicks() {
    return !node.isQuiesced()
        || replica.appliedIndex() < node.commitIndex()
        || parts.merge.needsTicks()
        || parts.lifeCheck.isWaiting()
        || parts.maintenance.needsTicks();
  }

  /** The requested tick. */
  public void tick() {
    parts.readies.settle();
    parts.merge.tick();
    if (!replica.isFrozen()) {
      parts.lifeCheck.tick();
      if (node.isQuiesced()) {
        runHibernated();
      } else {
        runAwake();
      }
    }
    requested = false;
    arm();
  }

  /** Runs the periodic work of a peer that gets no ticks. */
  public void patrol() {
    arm();
    if (!requested && !replica.isFrozen()) {
      runHibernated();
      arm();
    }
  }

  private void runAwake() {
    catchUp();
    parts.hibernation.tick();
    parts.failover.beforeRaftTick();
    node.tick();
    parts.leaderWatch.tick();
    parts.maintenance.tick();
    parts.groupCommit.tick();
    parts.reads.tick(node);
    parts.reads.expire(replica.host().turnNanos());
    parts.periodic.runAwake();
    parts.maxTs.tick();
    if (node.isLeader() || node.hasReady() || replica.isAwaited()) {
      replica.markDirty();
    }
  }

  private void runHibernated() {
    catchUp();
    parts.periodic.runHibernated();
    if (node.isLeader() || parts.maintenance.needsTicks()) {
      parts.maintenance.tickHibernated();
      parts.hibernation.wakeIfBusy();
    } else {
      parts.lifeCheck.review(parts.periodic.due(followed.peers().staleCheck()));
    }
  }

  /** Follows changes of the settings and of the region's members. */
  private void catchUp() {
    replica
        .handle()
        .publishHibernating(node.isQuiesced() && replica.appliedIndex() >= node.commitIndex());
    parts.failover.tick();
    if (followed != replica.store().config()) {
      followed = replica.store().config();
      long messageBytes = followed.log().maxSizePerMessageBytes();
      node.replication()
          .setAppendLimits(
              messageBytes,
              followed.log().maxInflightMessages(),
              PeerStart.INFLIGHT_MESSAGES * messageBytes);
      parts.leadership.lease().setLength(followed.election().leaseNanos());
    }
  }
}
