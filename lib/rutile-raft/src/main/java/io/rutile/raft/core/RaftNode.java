package io.rutile.raft.core;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.raft.core.ProposalDroppedException.Reason;
import io.rutile.raft.log.RaftStorage;
import io.rutile.raft.quorum.IndexLookup;
import io.rutile.raft.readonly.ReadRequest;
import io.rutile.raft.tracker.Progress;
import java.util.ArrayList;
import java.util.List;

/**
 * One peer of one Raft group: the interface of the core to its driver. See {@link Ready} for the
 * driver's duties.
 *
 * <p>Owned by: one thread at a time. No method blocks, none does I/O but through {@link
 * RaftStorage}. When a method throws something else than its declared exceptions, an invariant
 * broke: the driver must stop the group.
 */
public final class RaftNode {

  private final PeerState peer;
  private final Elections elections;
  private final Following following;
  private final Replication replication;
  private final Reads reads;
  private final Transfers transfers;
  private final Membership membership;
  private final LeaderTimer leaderTimer;
  private final Inbox inbox;
  private final ReadyAssembler assembler;
  private final ApplyControl applyControl;

  /**
   * A follower with what {@code storage} holds.
   *
   * @throws io.rutile.raft.log.RaftInvariantException when the log lacks what was committed
   * @throws io.rutile.raft.confchange.ConfChangeException when the stored configuration is
   *     impossible
   */
  public RaftNode(RaftConfig config, RaftStorage storage) {
    this.peer = new PeerState(config, storage);
    this.reads = new Reads(peer);
    this.replication = new Replication(peer, reads);
    this.elections = new Elections(peer, replication);
    this.following = new Following(peer, elections);
    this.transfers = new Transfers(peer, replication);
    this.membership = new Membership(peer, elections, replication, reads);
    this.leaderTimer = new LeaderTimer(peer, elections, transfers);
    this.inbox = new Inbox(peer, elections, following, replication, reads, transfers);
    this.assembler = new ReadyAssembler(peer, elections, replication, reads);
    this.applyControl = new ApplyControl(peer);
  }

  public Elections elections() {
    return elections;
  }

  public Replication replication() {
    return replication;
  }

  public ApplyControl applyControl() {
    return applyControl;
  }

  /** Time passes. A quiesced node does not notice. */
  public void tick() {
    if (peer.quiesced) {
      return;
    }
    peer.now++;
    if (peer.role instanceof Leader leader) {
      leaderTimer.tick(leader);
    } else {
      elections.tick();
    }
  }

  /**
   * Starts an election now, if this peer is a voter, not the leader and has no conf change to
   * apply. Even the only voter becomes leader not before its vote is durable.
   */
  public void campaign() {
    wake();
    elections.campaign();
  }

  /**
   * Takes a peer's message. One that is stale or makes no sense for the current role is dropped, as
   * if the network had lost it, and so is one of a type that no peer sends. Wakes a quiesced node.
   */
  public void step(Message message) {
    if (message.getMsgType() == MessageType.MsgHeartbeatResponse) {
      peer.resume(); // a late response must not start another round
    } else {
      wake();
    }
    inbox.step(message);
  }

  /**
   * Appends a proposal to the leader's log. It is sent to the peers with the next {@code ready()},
   * together with all others proposed by then.
   *
   * @return the index that the entry has if this leader commits it
   * @throws ProposalDroppedException when it was not appended
   */
  public long propose(ByteString context, ByteString data) {
    peer.resume(); // the append wakes the others

    return replication.propose(proposalLeader(), EntryType.EntryNormal, context, data);
  }

  /**
   * Proposes a change of members; an empty one leaves a joint configuration. The change takes
   * effect when the driver applies its entry by {@link #applyConfChange}.
   *
   * @return the index that the entry has if this leader commits it
   * @throws ProposalDroppedException when it was not appended
   */
  public long proposeConfChange(ByteString context, ConfChangeV2 change) {
    wake();
    return membership.propose(proposalLeader(), context, change);
  }

  /**
   * Takes over a committed change of members. To be called for each applied conf change entry,
   * before {@link #advanceApplied} passes it, unless the state machine rejected the change.
   *
   * @return the configuration to be stored with the applied index
   * @throws RaftException when the change does not fit the configuration
   */
  public ConfState applyConfChange(ConfChangeV2 change) {
    return membership.apply(change);
  }

  /**
   * Asks for an index that a linearizable read has to wait for; it comes as a {@link ReadState}
   * with the same context. A follower or learner asks its leader. The request gets lost when no
   * leader is known, when leadership changes, or on the way: the driver asks again after some time.
   */
  public void readIndex(ByteString context) {
    wake();
    if (peer.role instanceof Leader leader) {
      reads.onRequest(leader, new ReadRequest(peer.id, context));
    } else {
      following.forwardReadIndex(context);
    }
  }

  /**
   * Hands leadership to {@code transferee} (thesis 3.10). Proposals are dropped until that is done
   * or an election timeout has passed. On a follower the request is forwarded to the leader.
   */
  public void transferLeader(long transferee) {
    wake();
    if (peer.role instanceof Leader leader) {
      transfers.begin(leader, transferee);
    } else {
      following.forwardTransfer(transferee);
    }
  }

  /** Gives up a leadership transfer without waiting for its timeout. */
  public void abortTransfer() {
    if (peer.role instanceof Leader leader && leader.transferee != 0) {
      transfers.abort(leader);
    }
  }

  /**
   * A leader that has heard from no quorum for an election timeout steps down now, and tells a
   * voter to take over. If it can still send, its heartbeats have kept the others from electing,
   * and they would wait another election timeout. The driver must end its lease before it sends
   * that.
   */
  public void resignIfUnheard() {
    if (peer.role instanceof Leader leader) {
      leaderTimer.resignIfUnheard(leader);
    }
  }

  /** A leader sends heartbeats at once. */
  public void ping() {
    wake();
    if (peer.role instanceof Leader leader) {
      leader.heartbeatOwed = true;
    }
  }

  /**
   * The link to that peer broke: the last message to it may be lost, and if it leads this follower,
   * it may be dead, so that an election should not wait longer than it must.
   */
  public void reportUnreachable(long peerId) {
    Progress progress = peer.progressOf(peerId);
    if (progress != null) {
      replication.onUnreachable(progress);
    } else if (peer.role instanceof Role.Follower follower && follower.leaderId == peerId) {
      elections.onLeaderUnreachable(peerId);
    }
  }

  /** The snapshot sent to that peer has been applied there, or has failed. */
  public void reportSnapshot(long peerId, boolean ok) {
    Progress progress = peer.progressOf(peerId);
    if (progress != null) {
      replication.onSnapshotReported(progress, ok);
    }
  }

  /**
   * A follower that cannot use its data asks its leader for a snapshot.
   *
   * @throws RaftException when it cannot ask now
   */
  public void requestSnapshot() {
    following.requestSnapshot();
  }

  /**
   * Takes entries that are known to be committed, from another source than the leader, and commits
   * up to {@code commit}: a peer whose group ends, because it was merged, gets the end of its log
   * so when no leader of it is left.
   *
   * @param entries contiguous, the last at {@code commit}; may be empty when the log has them
   * @return false when the log does not reach up to them yet
   * @throws io.rutile.raft.log.RaftInvariantException when they contradict what is committed here
   */
  public boolean catchUp(List<Entry> entries, long commit) {
    wake();
    return following.catchUp(entries, commit);
  }

  /** Whether {@link #ready()} would return something to do. */
  public boolean hasReady() {
    return assembler.hasReady();
  }

  /** Hands over everything new. */
  public Ready ready() {
    return assembler.ready();
  }

  /** The Readys up to this number are durable, and {@link RaftStorage} shows them. */
  public void onPersisted(long readyNumber) {
    assembler.onPersisted(readyNumber);
  }

  /**
   * The state machine has applied the log up to {@code index}. Never goes back, never beyond what
   * was handed over.
   */
  public void advanceApplied(long index) {
    peer.log.appliedTo(index);
    if (peer.role instanceof Leader leader) {
      membership.onApplied(leader);
    }
  }

  /** A copy of the node's state. Allocates: for reports, not for hot paths. */
  public RaftStatus status() {
    List<PeerProgress> progress = new ArrayList<>();
    if (peer.role instanceof Leader leader) {
      for (int i = 0; i < leader.progress.size(); i++) {
        progress.add(PeerProgress.of(peer, leader.progress.at(i)));
      }
    }
    return new RaftStatus(
        peer.id,
        peer.role.kind(),
        peer.term(),
        peer.vote(),
        peer.leaderId(),
        peer.log.committed(),
        peer.log.applied(),
        peer.log.lastIndex(),
        peer.log.persisted(),
        leaderTransferee(),
        peer.role instanceof Leader leader ? leader.pendingConfIndex : 0,
        peer.configuration.toConfState(),
        List.copyOf(progress));
  }

  public boolean isLeader() {
    return peer.role instanceof Leader;
  }

  public long term() {
    return peer.term();
  }

  /** The leader this peer knows of, 0 for none. */
  public long leaderId() {
    return peer.leaderId();
  }

  public long commitIndex() {
    return peer.log.committed();
  }

  public long lastIndex() {
    return peer.log.lastIndex();
  }

  /**
   * Stops time for an idle peer: {@link #tick()} has no effect until {@link #wake()} or any input.
   * A {@link LeaderLease} runs out meanwhile, unless its bounds prolong it or the peer is the only
   * voter.
   */
  public void quiesce() {
    peer.quiesced = true;
  }

  /**
   * Ends quiescence and restarts the election timeout. A leader sends heartbeats at once, and gives
   * its followers an election timeout to answer them.
   */
  public void wake() {
    peer.wake();
  }

  public boolean isQuiesced() {
    return peer.quiesced;
  }

  /** Target of a running leadership transfer, 0 for none. */
  public long leaderTransferee() {
    return peer.role instanceof Leader leader ? leader.transferee : 0;
  }

  /**
   * The last heartbeat round that a quorum has answered, see {@link Ready#heartbeatRound()}. Starts
   * anew at 0 with each term of leadership.
   */
  long confirmedRound() {
    return peer.role instanceof Leader leader ? leader.confirmedRound : 0;
  }

  /** The same, had these peers not answered. */
  long confirmedRoundWithout(List<Long> ignored) {
    if (!(peer.role instanceof Leader leader)) {
      return 0;
    }
    IndexLookup rounds = leader.progress.rounds();
    long answered = peer.quorum().committed(id -> ignored.contains(id) ? 0 : rounds.indexOf(id));
    return Math.min(answered, leader.confirmedRound);
  }

  /**
   * Whether no lease of this leader counts: it told a peer to take over, which may still do so, or
   * was made leader by less than a quorum.
   */
  public boolean leaseRevoked() {
    return peer.role instanceof Leader leader
        && (leader.timeoutNowOutstanding || !peer.lost.isEmpty());
  }

  private Leader proposalLeader() {
    if (!(peer.role instanceof Leader leader)) {
      throw new ProposalDroppedException(Reason.NOT_LEADER);
    }
    if (leader.transferee != 0) {
      throw new ProposalDroppedException(Reason.TRANSFERRING_LEADER);
    }
    return leader;
  }
}
