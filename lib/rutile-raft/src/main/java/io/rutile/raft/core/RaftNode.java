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
 * One member of a Raft group, as a state machine without threads, clock or I/O. It corresponds to
 * etcd's {@code RawNode}. The application, called the driver here, feeds it ticks, messages and
 * proposals, and processes each {@link Ready}. Finer controls are in {@link #elections()}, {@link
 * #replication()} and {@link #applyControl()}.
 *
 * <p>Owned by: one thread at a time. No method blocks, and all reads go through {@link
 * RaftStorage}. An undeclared exception means that an invariant is broken, and the driver must stop
 * the group.
 */
public final class RaftNode {

  private final PeerState peer;
  private final Elections elections;
  private final FollowerReplication followerReplication;
  private final Replication replication;
  private final Reads reads;
  private final Transfers transfers;
  private final Membership membership;
  private final LeaderTimer leaderTimer;
  private final Inbox inbox;
  private final ReadyAssembler assembler;
  private final ApplyControl applyControl;

  /**
   * Starts as a follower, from the state in {@code storage}.
   *
   * @throws io.rutile.raft.log.RaftInvariantException if the log lacks committed entries
   * @throws io.rutile.raft.confchange.ConfChangeException if the stored configuration is invalid
   */
  public RaftNode(RaftConfig config, RaftStorage storage) {
    this.peer = new PeerState(config, storage);
    this.reads = new Reads(peer);
    this.replication = new Replication(peer, reads);
    this.elections = new Elections(peer, replication);
    this.followerReplication = new FollowerReplication(peer, elections);
    this.transfers = new Transfers(peer, replication);
    this.membership = new Membership(peer, elections, replication, reads);
    this.leaderTimer = new LeaderTimer(peer, elections, transfers);
    this.inbox = new Inbox(peer, elections, followerReplication, replication, reads, transfers);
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

  /** Advances the logical clock by one tick, unless the node is quiesced. */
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
   * Starts an election, unless campaigns are suspended or this peer leads, cannot lead, has an
   * unapplied conf change or may still be bound by a leader's lease. Even a sole voter leads only
   * once its vote is durable.
   */
  public void campaign() {
    wake();
    elections.campaign();
  }

  /**
   * Handles a message from another peer, and wakes a quiesced node. A stale, local-only or
   * irrelevant message is dropped, as if the network had lost it.
   */
  public void step(Message message) {
    if (message.getMsgType() == MessageType.MsgHeartbeatResponse) {
      peer.resume(); // A late response must not start another heartbeat round.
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
   * @throws ProposalDroppedException if it was not appended
   */
  public long propose(ByteString context, ByteString data) {
    peer.resume(); // The append wakes the followers.

    return replication.propose(requireLeaderForProposal(), EntryType.EntryNormal, context, data);
  }

  /**
   * Proposes a conf change; an empty one leaves a joint configuration. The change takes effect when
   * the driver applies its entry by {@link #applyConfChange}.
   *
   * @return the index that the entry has if this leader commits it
   * @throws ProposalDroppedException if it was not appended
   */
  public long proposeConfChange(ByteString context, ConfChangeV2 change) {
    wake();
    return membership.propose(requireLeaderForProposal(), context, change);
  }

  /**
   * Applies a committed conf change. Must be called for each one that the state machine accepts,
   * before {@link #advanceApplied} passes it.
   *
   * @return the configuration to store with the applied index
   * @throws io.rutile.raft.confchange.ConfChangeException if the change is invalid
   */
  public ConfState applyConfChange(ConfChangeV2 change) {
    return membership.apply(change);
  }

  /**
   * Requests the index that a linearizable read must wait for. It arrives as a {@link ReadState}
   * with the same context. A follower or learner forwards the request to its leader. It may be
   * lost, as when there is no leader or the leader changes, so the driver must retry.
   */
  public void readIndex(ByteString context) {
    wake();
    if (peer.role instanceof Leader leader) {
      reads.onRequest(leader, new ReadRequest(peer.id, context));
    } else {
      followerReplication.forwardReadIndex(context);
    }
  }

  /**
   * Transfers leadership to {@code transferee} (thesis 3.10). Proposals are dropped until that is
   * done or an election timeout has passed. On a follower the request is forwarded to the leader.
   */
  public void transferLeader(long transferee) {
    wake();
    if (peer.role instanceof Leader leader) {
      transfers.begin(leader, transferee);
    } else {
      followerReplication.forwardTransfer(transferee);
    }
  }

  /** Aborts a leader transfer before its timeout. */
  public void abortTransfer() {
    if (peer.role instanceof Leader leader && leader.transferee != 0) {
      transfers.abort(leader);
    }
  }

  /**
   * Steps down at once if no quorum has responded for an election timeout, and tells a voter to
   * campaign. If this leader can send but not receive, its heartbeats have kept the followers from
   * campaigning, and they would otherwise wait another timeout. The driver must end its lease
   * before it sends the {@code MsgTimeoutNow}.
   */
  public void stepDownIfQuorumInactive() {
    if (peer.role instanceof Leader leader) {
      leaderTimer.stepDownIfQuorumInactive(leader);
    }
  }

  /** Makes a leader send heartbeats with the next Ready. */
  public void ping() {
    wake();
    if (peer.role instanceof Leader leader) {
      leader.heartbeatDue = true;
    }
  }

  /**
   * Reports a broken connection. A leader falls back to probing that peer, and a follower of that
   * peer brings its election forward.
   */
  public void reportUnreachable(long peerId) {
    Progress progress = peer.progressOf(peerId);
    if (progress != null) {
      replication.onUnreachable(progress);
    } else if (peer.role instanceof Role.Follower follower && follower.leaderId == peerId) {
      elections.onLeaderUnreachable(peerId);
    }
  }

  /** Reports whether a snapshot has reached that peer. */
  public void reportSnapshot(long peerId, boolean ok) {
    Progress progress = peer.progressOf(peerId);
    if (progress != null) {
      replication.onSnapshotReported(progress, ok);
    }
  }

  /**
   * Asks the leader for a snapshot, because this follower's data is unusable.
   *
   * @throws RaftException if a snapshot cannot be requested now
   */
  public void requestSnapshot() {
    followerReplication.requestSnapshot();
  }

  /**
   * Appends entries that are known to be committed, and commits up to {@code commit}. A merge
   * source uses this to catch up from CommitMerge, since its group may no longer have a leader.
   *
   * @param entries contiguous entries that end at {@code commit}; may be empty if the log has them
   * @return false if there is a gap before them, or a snapshot is being restored
   * @throws io.rutile.raft.log.RaftInvariantException if they conflict with committed entries
   */
  public boolean catchUp(List<Entry> entries, long commit) {
    wake();
    return followerReplication.catchUp(entries, commit);
  }

  public boolean hasReady() {
    return assembler.hasReady();
  }

  /** Returns the work that has accumulated since the last Ready. */
  public Ready ready() {
    return assembler.ready();
  }

  /** Reports that all Readys up to this number are durable, and visible in {@link RaftStorage}. */
  public void onPersisted(long readyNumber) {
    assembler.onPersisted(readyNumber);
  }

  /** Reports the applied index. It must not decrease, or pass the entries delivered in Readys. */
  public void advanceApplied(long index) {
    peer.log.appliedTo(index);
    if (peer.role instanceof Leader leader) {
      membership.onApplied(leader);
    }
  }

  /** Returns a copy of the node's state. It allocates, so avoid it on hot paths. */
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
   * Stops the logical clock: {@link #tick()} has no effect until {@link #wake()}, or an input such
   * as a message or a proposal. A {@link LeaderLease} expires meanwhile, unless its {@link
   * LeaseBound}s prolong it or this is the only voter.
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

  /** Returns the target of the leader transfer in progress, or 0. */
  public long leaderTransferee() {
    return peer.role instanceof Leader leader ? leader.transferee : 0;
  }

  /**
   * Returns the last heartbeat round of this term that a quorum has acknowledged; see {@link
   * Ready#heartbeatRound()}.
   */
  long confirmedRound() {
    return peer.role instanceof Leader leader ? leader.confirmedRound : 0;
  }

  /** Like {@link #confirmedRound}, but ignores responses from the given peers. */
  long confirmedRoundWithout(List<Long> ignored) {
    if (!(peer.role instanceof Leader leader)) {
      return 0;
    }
    IndexLookup rounds = leader.progress.rounds();
    long acked = peer.quorum().committed(id -> ignored.contains(id) ? 0 : rounds.indexOf(id));
    return Math.min(acked, leader.confirmedRound);
  }

  /**
   * Whether the lease must not be used: a {@code MsgTimeoutNow} may still take effect, or lost
   * voters are excluded from the quorum.
   */
  public boolean isLeaseRevoked() {
    return peer.role instanceof Leader leader
        && (leader.timeoutNowOutstanding || !peer.lostVoters.isEmpty());
  }

  private Leader requireLeaderForProposal() {
    if (!(peer.role instanceof Leader leader)) {
      throw new ProposalDroppedException(Reason.NOT_LEADER);
    }
    if (leader.transferee != 0) {
      throw new ProposalDroppedException(Reason.TRANSFERRING_LEADER);
    }
    return leader;
  }
}
