package io.rutile.store.peer;

import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.tracker.ProgressState;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Lets an idle region sleep: its peers keep no time and send no heartbeats. Owned by: store loop.
 *
 * <p>A leader that has seen nothing happen for an election timeout, and whose followers all hold
 * and know the whole log as committed, asks every one of them to sleep. A follower that agrees
 * sleeps at once; the leader does when all have agreed and nothing has happened since it asked.
 * Whatever reaches a sleeping Raft node (a message, a proposal, a read) wakes it, and a leader that
 * wakes sends heartbeats, which wake the others; so a misunderstanding costs a few messages, never
 * more.
 *
 * <p>Sleeping gives nothing away: a sleeping leader's lease runs out on the clock, and a sleeping
 * follower votes for nobody until it has been awake for an election timeout. What sleep could hide
 * is a dead replica. Store liveness sees to that where it covers the region, see {@link Failover}.
 * Elsewhere a leader wakes when the store of a follower cannot be reached, and a follower when the
 * store of its leader cannot. To be sure, a follower also asks its leader for a sign of life now
 * and then.
 */
final class Hibernation {
  private final Replica replica;
  private final LeaderSupport support;
  private final PeerLinks links;
  private final ReadyHandler readies;
  private final ReadQueue reads;
  private final BooleanSupplier quiet;
  private final boolean enabled;
  private final int electionTicks;
  private final Set<Long> agreed = new HashSet<>();
  private boolean asleep;
  private long asleepTicks;
  private long unansweredTicks;
  private long idleTicks;
  private long seenIndex;
  private long seenRound;
  private boolean askNow;
  private long askedIndex;
  private long askedRound;
  private long askedBy;
  private long askedByIndex;

  /**
   * @param quiet whether nothing is under way in the peer that its sleep would hold up
   */
  Hibernation(
      Replica replica,
      LeaderSupport support,
      PeerLinks links,
      ReadyHandler readies,
      ReadQueue reads,
      BooleanSupplier quiet) {
    this.support = support;
    this.links = links;
    this.readies = readies;
    this.reads = reads;
    this.quiet = quiet;
    this.replica = replica;
    RaftstoreConfig config = replica.store().config();
    this.enabled = config.election().hibernateRegions();
    this.electionTicks = config.election().electionTicks();
    this.asleepTicks = replica.regionId() & 0xFFFF; // spreads the questions of many regions
  }

  private long lifeCheckTicks() {
    return replica.ticksOf(replica.store().config().peers().staleCheck());
  }

  /** A tick has passed. Returns whether the peer sleeps through it. */
  boolean tick() {
    boolean sleeps = replica.node().isQuiesced();
    if (sleeps != asleep) {
      asleep = sleeps;
      idleTicks = 0;
      unansweredTicks = 0;
      replica.handle().publishHibernating(sleeps);
    }
    if (sleeps) {
      checkLife();
    } else if (enabled) {
      observe();
    }
    return sleeps;
  }

  private void observe() {
    seenRound = readies.heartbeatRound();
    if (isIdle()) {
      idleTicks++;
      if (idleTicks >= electionTicks) {
        askNow = true;
        replica.await();
      }
    } else {
      idleTicks = 0;
    }
    seenIndex = replica.node().lastIndex();
  }

  private boolean isIdle() {
    RaftNode node = replica.node();
    long last = node.lastIndex();
    return node.isLeader()
        && last == seenIndex
        && last == node.commitIndex()
        && last == replica.appliedIndex()
        && replica.appliedTerm() == node.term()
        && replica.state() == PeerState.Normal
        && quiet.getAsBoolean();
  }

  /** At the end of the peer's turn, after all else was sent. */
  void afterDrive() {
    if (askNow) {
      askNow = false;
      ask();
    }
    if (askedBy != 0) {
      answer();
      askedBy = 0;
    }
  }

  /** Not in a turn with heartbeats: their answers would come after the followers' consent. */
  private void ask() {
    RaftNode node = replica.node();
    if (!isIdle() || readies.heartbeatRound() != seenRound) {
      return;
    }
    for (PeerProgress progress : node.status().progress()) {
      if (isAsked(progress.id())
          && (progress.state() != ProgressState.REPLICATE
              || progress.match() != seenIndex
              || progress.committed() != seenIndex)) {
        return;
      }
    }
    askedIndex = seenIndex;
    askedRound = seenRound;
    agreed.clear();
    for (var member : replica.image().region().getPeersList()) {
      if (isAsked(member.getId())) {
        links.sendExtra(member, message(ExtraMessageType.MsgHibernateRequest, askedIndex));
      } else {
        agreed.add(member.getId());
      }
    }
    sleepIfAllAgree();
  }

  /** A peer on a store that is down has no say: the leader wakes when the store is back. */
  private boolean isAsked(long peerId) {
    return peerId != replica.peerId() && !support.isDown(peerId);
  }

  private static ExtraMessage message(ExtraMessageType type, long index) {
    return ExtraMessage.newBuilder().setType(type).setIndex(index).build();
  }

  /** The leader, whose log ends at {@code index}, asks this follower to sleep. */
  void onRequest(long leader, long index) {
    askedBy = leader;
    askedByIndex = index;
    replica.await();
  }

  private void answer() {
    RaftNode node = replica.node();
    var leader = replica.image().peer(askedBy);
    if (leader == null
        || node.isLeader()
        || node.leaderId() != askedBy
        || node.lastIndex() != askedByIndex
        || node.commitIndex() != askedByIndex
        || replica.appliedIndex() != askedByIndex
        || replica.state() != PeerState.Normal
        || !reads.isEmpty()) {
      return;
    }
    node.quiesce();
    links.sendExtra(leader, message(ExtraMessageType.MsgHibernateResponse, askedByIndex));
  }

  /** A follower sleeps. */
  void onResponse(long follower, long index) {
    if (index == askedIndex) {
      agreed.add(follower);
      sleepIfAllAgree();
    }
  }

  private void sleepIfAllAgree() {
    if (!isIdle()
        || seenIndex != askedIndex
        || readies.heartbeatRound() != askedRound
        || !agreed.containsAll(replica.image().peerIds())) {
      return;
    }
    replica.node().quiesce();
  }

  /** Sent by the leader in answer to a question for life. */
  void onSignOfLife(long from) {
    if (from == replica.node().leaderId()) {
      unansweredTicks = 0;
    }
  }

  private void checkLife() {
    if (replica.node().isLeader()) {
      return;
    }
    if (unansweredTicks > 0 && ++unansweredTicks > electionTicks) {
      replica.wake();
    } else if (++asleepTicks % lifeCheckTicks() == 0) {
      var leader = replica.image().peer(replica.node().leaderId());
      if (leader == null) {
        replica.wake();
        return;
      }
      unansweredTicks = 1;
      links.sendExtra(leader, message(ExtraMessageType.MsgCheckStalePeer, 0));
    }
  }

  /**
   * A store cannot be reached: if the leader or a follower is there, sleep could hide its death.
   */
  void onUnreachable(long leaderOrFollower) {
    if (replica.node().isQuiesced()
        && (replica.node().isLeader() || replica.node().leaderId() == leaderOrFollower)) {
      replica.wake();
    }
  }

  /**
   * A client takes this peer for the leader, maybe because it cannot reach the leader: everybody
   * wakes, and if the leader does not, there will be another.
   */
  void onTakenForLeader() {
    if (replica.node().isQuiesced()) {
      var leader = replica.image().peer(replica.node().leaderId());
      if (leader != null) {
        links.sendExtra(leader, message(ExtraMessageType.MsgRegionWakeUp, 0));
      }
      replica.wake();
    }
  }
}
