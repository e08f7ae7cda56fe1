package io.rutile.raft.core;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.raft.confchange.Configuration;
import io.rutile.raft.log.InitialState;
import io.rutile.raft.log.RaftInvariantException;
import io.rutile.raft.log.RaftLogView;
import io.rutile.raft.log.RaftStorage;
import io.rutile.raft.quorum.CommitGroups;
import io.rutile.raft.quorum.IndexLookup;
import io.rutile.raft.quorum.JointQuorum;
import io.rutile.raft.quorum.Majority;
import io.rutile.raft.tracker.Progress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a Raft node: term, vote, role, log, configuration, and the output for the next
 * Ready. {@link Elections}, {@link FollowerReplication}, {@link Replication}, {@link Reads}, {@link
 * Transfers} and {@link Membership} implement the rules, and have no state of their own.
 */
final class PeerState {
  final long id;
  final RaftConfig config;
  final RaftLogView log;
  final Outbox outbox = new Outbox();

  Configuration configuration;
  Role role = new Role.Follower(0);
  boolean quiesced;

  // The append limits, which start as configured and may change.
  long maxSizePerMessage;
  int maxInflightMessages;
  long maxInflightBytes;

  /** Whether the application has forbidden this peer to campaign. */
  boolean campaignsSuspended;

  /** The voters that unsafe recovery has excluded from the quorum. Normally empty. */
  Majority lostVoters = Majority.EMPTY;

  /** An entry must reach two of these groups to commit. Empty if a majority is enough. */
  CommitGroups commitGroups = CommitGroups.NONE;

  /** The logical clock, in ticks. */
  long now;

  /** Ticks since the election timeout began. */
  int electionElapsed;

  int electionTimeout;

  /**
   * The remaining ticks of the vote embargo: the period after a leader's message in which this peer
   * grants no vote. Only a leader transfer or the application overrides it.
   */
  int embargoTicks;

  /** The leader's ID if the connection to it broke after its last message, otherwise 0. */
  long unreachableLeader;

  /** The last vote or pre-vote request that was deferred until the embargo ends. */
  @Nullable Message deferredRequest;

  /** The minimum index of the snapshot that this follower has requested, or 0. */
  long requestedSnapshot;

  private long term;
  private long vote;
  private List<ReadState> readStates = List.of();

  PeerState(RaftConfig config, RaftStorage storage) {
    this.id = config.id();
    this.config = config;
    this.maxSizePerMessage = config.maxSizePerMessage();
    this.maxInflightMessages = config.maxInflightMessages();
    this.maxInflightBytes = config.maxInflightBytes();
    InitialState initial = storage.initialState();
    this.term = initial.hardState().getTerm();
    this.vote = initial.hardState().getVote();
    this.log = new RaftLogView(storage, initial.hardState().getCommit(), config.applied());
    this.configuration = Configuration.from(initial.confState());
    this.embargoTicks = config.mayBeBoundByLease() ? config.electionTicks() : 0;
    if (term < log.lastTerm()) {
      throw new RaftInvariantException(
          "stored term " + term + " is behind the log, which ends in term " + log.lastTerm());
    }
  }

  long term() {
    return term;
  }

  long vote() {
    return vote;
  }

  /** Enters a term. A new term clears the vote. */
  void enterTerm(long newTerm) {
    if (newTerm < term) {
      throw new RaftInvariantException("term regressed from " + term + " to " + newTerm);
    }
    if (newTerm > term) {
      term = newTerm;
      vote = 0;
      requestedSnapshot = 0; // The next leader's log may never reach the requested index.
    }
  }

  void voteFor(long candidate) {
    if (vote != 0 && vote != candidate) {
      throw new RaftInvariantException(
          "second vote in term " + term + ": for " + candidate + " after " + vote);
    }
    vote = candidate;
  }

  long leaderId() {
    if (role instanceof Role.Follower follower) {
      return follower.leaderId;
    }
    return role instanceof Leader ? id : 0;
  }

  /**
   * Ends quiescence, in which an idle node ignores ticks. A leader also sends heartbeats, which
   * wake its followers.
   */
  void wake() {
    if (quiesced && role instanceof Leader leader) {
      leader.heartbeatDue = true;
    }
    resume();
  }

  /** Ends quiescence without sending anything. */
  void resume() {
    if (quiesced) {
      quiesced = false;
      electionElapsed = 0;
      if (role instanceof Leader leader) {
        leader.ticksSinceQuorumCheck = 0;
      }
    }
  }

  /** Whether the peer has responded within the last election timeout. */
  boolean isActive(Progress progress) {
    return progress.isActive(now, config.electionTicks());
  }

  @Nullable Progress progressOf(long peerId) {
    return role instanceof Leader leader ? leader.progress.get(peerId) : null;
  }

  /** Returns the effective quorum: all voters except the lost ones. */
  JointQuorum quorum() {
    JointQuorum voters = configuration.voters();
    if (lostVoters.isEmpty()) {
      return voters;
    }
    JointQuorum remaining = voters.without(lostVoters);
    // If all voters are lost, this learner forms a quorum by itself.
    return remaining.incoming().isEmpty() && remaining.outgoing().isEmpty()
        ? JointQuorum.simple(Majority.of(id))
        : remaining;
  }

  /**
   * Whether this peer may become leader. A learner may lead only during unsafe recovery, where it
   * may have the most complete surviving log.
   */
  boolean mayLead() {
    return lostVoters.isEmpty() ? configuration.isVoter(id) : configuration.isMember(id);
  }

  /** The highest index that these acknowledgments commit. */
  long committedIndex(IndexLookup acked) {
    return commitGroups.isEmpty()
        ? quorum().committed(acked)
        : quorum().committed(acked, commitGroups);
  }

  boolean promotable() {
    return mayLead() && !log.hasPendingSnapshot();
  }

  boolean isOnlyVoter() {
    return configuration.voters().incoming().size() == 1
        && !configuration.isJoint()
        && configuration.voters().contains(id);
  }

  boolean commitToCurrentTerm() {
    return log.termAt(log.committed()) == term;
  }

  /** Starts building a message with the current term. */
  Message.Builder message(MessageType type, long to) {
    return Message.newBuilder().setMsgType(type).setFrom(id).setTo(to).setTerm(term);
  }

  /** Starts building a message without a term, which a leader of any term may handle. */
  Message.Builder messageWithoutTerm(MessageType type, long to) {
    return Message.newBuilder().setMsgType(type).setFrom(id).setTo(to);
  }

  void addReadState(ReadState state) {
    if (readStates.isEmpty()) {
      readStates = new ArrayList<>();
    }
    readStates.add(state);
  }

  boolean hasReadStates() {
    return !readStates.isEmpty();
  }

  List<ReadState> takeReadStates() {
    List<ReadState> taken = readStates;
    readStates = List.of();
    return taken;
  }
}
