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
import io.rutile.raft.quorum.CommitGroups;
import io.rutile.raft.quorum.IndexLookup;
import io.rutile.raft.quorum.Majority;
import io.rutile.raft.quorum.Vote;
import io.rutile.raft.quorum.VoteResult;
import io.rutile.raft.readonly.ReadRequest;
import io.rutile.raft.tracker.Progress;
import io.rutile.raft.tracker.Progress.Owed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One peer of one Raft group: the interface of the core to its driver. See {@link Ready} for the
 * driver's duties.
 *
 * <p>Owned by: one thread at a time. No method blocks, none does I/O but through {@link
 * RaftStorage}. When a method throws something else than its declared exceptions, an invariant
 * broke: the driver must stop the group.
 */
public final class RaftNode {
  /** A recovery skips the terms that lost voters may have led without this peer's knowledge. */
  private static final long RECOVERY_TERM_GAP = 1000;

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
  }

  /** Changes how large an append may be and how many may be on their way to one peer. */
  public void setAppendLimits(long sizePerMessage, int inflightMessages, long inflightBytes) {
    peer.config = peer.config.withAppends(sizePerMessage, inflightMessages, inflightBytes);
    if (peer.role instanceof Leader leader) {
      for (int i = 0; i < leader.progress.size(); i++) {
        leader.progress.at(i).inflights().setLimits(inflightMessages, inflightBytes);
      }
    }
  }

  /** Holds committed entries back while the state machine is too far behind. */
  public void pauseApply(boolean paused) {
    peer.log.pauseApply(paused);
  }

  /**
   * Lets a leader apply up to this many committed entries that its own log does not hold durably
   * yet; 0 at the start of each term. After a crash the state machine may then be ahead of the log,
   * and the driver has to restart the log behind the applied index, as it does after a snapshot.
   */
  public void setApplyAheadLimit(long entries) {
    if (peer.role instanceof Leader leader) {
      leader.applyAhead.setLimit(entries);
    }
  }

  /** Makes the entry just proposed a barrier: it is applied only once it is durable here. */
  public void markBarrier() {
    if (peer.role instanceof Leader leader) {
      leader.applyAhead.addBarrier(peer.log.lastIndex(), peer.log.persisted());
    }
  }

  /** Whether a leader has yet to apply a barrier, a conf change or an entry of an earlier term. */
  public boolean hasPendingBarrier() {
    return peer.role instanceof Leader leader
        && leader.applyAhead.hasBarrierAfter(peer.log.applied());
  }

  /** Entries that {@link RaftStorage#prefetch} was asked for can be read now. */
  public void onEntriesFetched() {
    if (peer.role instanceof Leader leader) {
      leader.oweAll(Owed.ENTRIES);
    }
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
      resume(); // a late response must not start another round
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
    resume(); // the append wakes the others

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

  /** A leader becomes a follower in its term. */
  public void stepDown() {
    wake();
    if (isLeader()) {
      elections.becomeFollower(peer.term(), 0);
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

  /**
   * Lifts the vote embargo. Safe only when the driver knows that no leader's lease relies on this
   * peer any more, see {@link LeaderLease#restOn}.
   */
  public void forgetLeader() {
    wake();
    elections.forgetLeader();
  }

  /** While campaigns are held this peer votes, but stands in no election. */
  public void holdCampaigns(boolean held) {
    peer.campaignsHeld = held;
  }

  /** The ticks for which this follower will withhold its vote if it hears no more from a leader. */
  public int embargoTicks() {
    return peer.voteWithheldTicks;
  }

  /** Whether a leader may still count on this peer not to vote. */
  public boolean withholdsVote() {
    return elections.withholdsVote();
  }

  /** Whether this peer's log or priority is a reason to refuse that request for a vote. */
  public boolean outranks(Message request) {
    return !elections.preferableTo(request);
  }

  /** Whether the given voters decide, in both halves of a joint configuration. */
  public boolean isQuorum(LongPredicate voters) {
    return peer.quorum().vote(id -> voters.test(id) ? Vote.YES : Vote.NO) == VoteResult.WON;
  }

  /** A leader sends heartbeats at once. */
  public void ping() {
    wake();
    if (peer.role instanceof Leader leader) {
      leader.heartbeatOwed = true;
    }
  }

  /** Restarts the heartbeat interval, for a driver whose appends have done a heartbeat's work. */
  public void postponeHeartbeat() {
    if (peer.role instanceof Leader leader) {
      leader.ticksSinceHeartbeat = 0;
    }
  }

  /**
   * The link to that peer broke: the last message to it may be lost, and if it leads this follower,
   * it may be dead, so that an election should not wait longer than it must.
   */
  public void reportUnreachable(long peerId) {
    Progress progress = progressOf(peerId);
    if (progress != null) {
      replication.onUnreachable(progress);
    } else if (peer.role instanceof Role.Follower follower && follower.leaderId == peerId) {
      elections.onLeaderUnreachable(peerId);
    }
  }

  /** The snapshot sent to that peer has been applied there, or has failed. */
  public void reportSnapshot(long peerId, boolean ok) {
    Progress progress = progressOf(peerId);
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

  public long appliedIndex() {
    return peer.log.applied();
  }

  public long lastIndex() {
    return peer.log.lastIndex();
  }

  public long lastTerm() {
    return peer.log.lastTerm();
  }

  /** Whether the entry that was proposed at this index in this term is committed. */
  public boolean isCommitted(long index, long term) {
    return index <= peer.log.committed() && peer.log.matches(index, term);
  }

  /** Last index whose durability has been reported. */
  public long persistedIndex() {
    return peer.log.persisted();
  }

  /**
   * The last index that every member is known to hold durably; on a peer that does not lead, and so
   * knows of nobody else, its own last durable index.
   */
  public long replicatedIndex() {
    long lowest = peer.log.persisted();
    if (peer.role instanceof Leader leader) {
      for (int i = 0; i < leader.progress.size(); i++) {
        lowest = Math.min(lowest, leader.progress.at(i).match());
      }
    }
    return lowest;
  }

  /** Whether this peer leads, and has neither entries nor a snapshot left to send to that one. */
  public boolean isCaughtUp(long peerId) {
    Progress progress = progressOf(peerId);
    return progress != null && progress.isCaughtUp(lastIndex());
  }

  public ConfState confState() {
    return peer.configuration.toConfState();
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
   * Time goes on; the election timeout begins anew. A leader sends heartbeats at once, and gives
   * the others an election timeout to answer them.
   */
  public void wake() {
    if (peer.quiesced && peer.role instanceof Leader leader) {
      leader.heartbeatOwed = true;
    }
    resume();
  }

  private void resume() {
    if (peer.quiesced) {
      peer.quiesced = false;
      peer.electionElapsed = 0;
      if (peer.role instanceof Leader leader) {
        leader.ticksSinceQuorumCheck = 0;
      }
    }
  }

  /**
   * Gives voters up for lost: elections and commits are decided by a majority of the others, until
   * this is called again with none. A leader steps down, so that nothing that it knows of one
   * quorum counts with the other. Meanwhile this peer may lead even as a learner.
   *
   * <p>This breaks what Raft promises: entries that only the lost voters had are gone, and if one
   * of them lives on, it may have committed otherwise. It is for a region whose majority is
   * destroyed, at a person's word. While voters are given up the leader has no lease.
   */
  public void giveUp(Collection<Long> voters) {
    wake();
    peer.lost = Majority.of(voters.stream().mapToLong(Long::longValue).toArray());
    if (!voters.isEmpty()) {
      elections.becomeFollower(peer.term() + RECOVERY_TERM_GAP, 0);
    } else if (peer.role.kind() != RaftRole.FOLLOWER) {
      elections.becomeFollower(peer.term(), 0);
    }
  }

  /**
   * From now on a commit has to be in two of these groups, and not on a majority alone. Elections
   * and reads are decided by a majority as ever. Every member should be told the same, since any of
   * them may lead next.
   */
  public void setCommitGroups(CommitGroups groups) {
    peer.groups = groups;
    if (peer.role instanceof Leader leader) {
      replication.advanceCommit(leader);
    }
  }

  /**
   * Whether this is a leader that has applied an entry of its term, and all that it committed is in
   * two of these groups.
   *
   * @param missingEntries so many of the last ones may be missing in the second group
   */
  public boolean isCommittedIn(CommitGroups groups, long missingEntries) {
    return peer.role instanceof Leader leader
        && peer.log.termAt(peer.log.applied()) == peer.term()
        && peer.quorum().spans(groups)
        && peer.quorum().committed(leader.progress.matches(), groups) + missingEntries
            >= peer.log.committed();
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
  public long confirmedRound() {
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
    return peer.role instanceof Leader leader && (leader.handOverOpen || !peer.lost.isEmpty());
  }

  /** Whether the commit index has reached the leader's own term: it may then serve reads. */
  public boolean commitToCurrentTerm() {
    return peer.commitToCurrentTerm();
  }

  /** Whether a leader's log may hold a conf change that is not applied. */
  public boolean hasPendingConf() {
    return peer.role instanceof Leader leader && replication.hasPendingConf(leader);
  }

  /** Whether this peer alone decides: it is the one voter, and no joint phase is under way. */
  public boolean isOnlyVoter() {
    return peer.isOnlyVoter();
  }

  /**
   * Whether no more than one peer's log decides what is committed, so that a leader may commit as
   * soon as its own is durable, without a word from anybody.
   */
  public boolean decidesAlone() {
    return peer.quorum().isOfOne();
  }

  /** Whether this peer is a voter that can campaign. */
  public boolean promotable() {
    return peer.promotable();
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

  private @Nullable Progress progressOf(long peerId) {
    return peer.role instanceof Leader leader ? leader.progress.get(peerId) : null;
  }
}
