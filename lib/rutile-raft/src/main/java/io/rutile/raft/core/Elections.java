package io.rutile.raft.core;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.raft.log.RaftInvariantException;
import io.rutile.raft.quorum.Majority;
import io.rutile.raft.quorum.Vote;
import io.rutile.raft.quorum.VoteResult;
import io.rutile.raft.quorum.VoteTally;
import java.util.Collection;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Changes of role and term: timeouts, campaigns, votes (paper 5.2, 5.4.1; thesis 4.2.3, 9.6).
 *
 * <p>Why a candidate's own vote waits: {@code MsgRequestVote} leaves only after term, vote and log
 * are durable, and the vote for itself counts only then. A peer that crashes in between can so
 * never collect answers to a request that it does not remember, nor lead in a term that it may
 * enter a second time.
 */
public final class Elections {
  /** Marks the campaign of a peer that was asked to take over. Peers of TiKV use the same bytes. */
  static final ByteString TRANSFER = ByteString.copyFromUtf8("CampaignTransfer");

  /** Between the elections that two voters begin when they lose the leader; a vote takes less. */
  private static final int STAGGER_TICKS = 2;

  /** How long a peer that granted a pre-vote leaves the field to the other. */
  private static final int YIELD_TICKS = STAGGER_TICKS + 1;

  /** So long before votes are free pre-votes are asked for, when the leader is out of reach. */
  private static final int EARLY_TICKS = 2;

  /** A recovery skips the terms that lost voters may have led without this peer's knowledge. */
  private static final long RECOVERY_TERM_GAP = 1000;

  private final PeerState peer;
  private final Replication replication;

  Elections(PeerState peer, Replication replication) {
    this.peer = peer;
    this.replication = replication;
    restartElectionTimeout();
  }

  /** A leader becomes a follower in its term. */
  public void stepDown() {
    peer.wake();
    if (peer.role instanceof Leader) {
      becomeFollower(peer.term(), 0);
    }
  }

  /** While campaigns are held this peer votes, but stands in no election. */
  public void holdCampaigns(boolean held) {
    peer.campaignsHeld = held;
  }

  /** The ticks for which this follower will withhold its vote if it hears no more from a leader. */
  public int embargoTicks() {
    return peer.embargoTicks;
  }

  /** Whether this peer's log or priority is a reason to refuse that request for a vote. */
  public boolean outranks(Message request) {
    return !isEligible(request);
  }

  /** Whether the given voters decide, in both halves of a joint configuration. */
  public boolean isQuorum(LongPredicate voters) {
    return peer.quorum().vote(id -> voters.test(id) ? Vote.YES : Vote.NO) == VoteResult.WON;
  }

  /** Whether this peer alone decides: it is the one voter, and no joint phase is under way. */
  public boolean isOnlyVoter() {
    return peer.isOnlyVoter();
  }

  /** Whether this peer is a voter that can campaign. */
  public boolean promotable() {
    return peer.promotable();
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
  public void excludeLostVoters(Collection<Long> voters) {
    peer.wake();
    peer.lost = Majority.of(voters.stream().mapToLong(Long::longValue).toArray());
    if (!voters.isEmpty()) {
      becomeFollower(peer.term() + RECOVERY_TERM_GAP, 0);
    } else if (peer.role.kind() != RaftRole.FOLLOWER) {
      becomeFollower(peer.term(), 0);
    }
  }

  /** Whether {@link #excludeLostVoters} has excluded voters from the quorum. */
  public boolean hasLostVoters() {
    return !peer.lost.isEmpty();
  }

  void tick() {
    peer.electionElapsed++;
    if (peer.embargoTicks > 0 && --peer.embargoTicks == 0) {
      onEmbargoEnded();
    }
    boolean over = peer.electionElapsed >= peer.electionTimeout;
    if (over && peer.promotable() && !mustDelayCampaign()) {
      peer.electionElapsed = 0;
      campaign();
    }
  }

  /**
   * Keeps a request that comes before votes are free: for a pre-vote on purpose, see {@link
   * #onLeaderUnreachable}, or because clocks of peers are not in step; for a vote of this term when
   * another peer had told of the term. Whoever asks would otherwise wait for a whole timeout before
   * it asks again.
   */
  void deferRequest(Message request) {
    peer.deferredRequest = request;
  }

  /** No lease relies on this peer any more, so it may vote and campaign at once. */
  public void forgetLeader() {
    peer.wake();
    if (peer.role instanceof Role.Follower follower) {
      follower.leaderId = 0;
    }
    if (peer.embargoTicks > 0) {
      peer.embargoTicks = 0;
      onEmbargoEnded();
    }
  }

  private void onEmbargoEnded() {
    Message waiting = peer.deferredRequest;
    peer.deferredRequest = null;
    if (waiting != null) {
      boolean pre = waiting.getMsgType() == MessageType.MsgRequestPreVote;
      if (pre ? waiting.getTerm() > peer.term() : waiting.getTerm() == peer.term()) {
        onVoteRequest(waiting);
      }
    }
    if (peer.role instanceof Role.PreCandidate preCandidate) {
      countPreVotes(preCandidate);
    }
  }

  /** Begins an election unless this peer must not, or must not yet. */
  void campaign() {
    if (peer.role.kind() == RaftRole.LEADER || mustDelayCampaign() || !mayCampaign()) {
      return;
    }
    if (peer.config.preVote()) {
      becomePreCandidate();
    } else {
      becomeCandidate(false);
    }
  }

  /** Somebody may count on this peer, and it has no reason to ask for pre-votes early. */
  private boolean mustDelayCampaign() {
    boolean leaderGone = peer.unreachableLeader != 0 && peer.config.preVote();
    return owesLease() && !leaderGone;
  }

  /** Whether somebody may count on this peer not to stand yet. */
  private boolean owesLease() {
    return withholdsVote() && !peer.isOnlyVoter();
  }

  /**
   * The leader asks this peer to take over. There is no pre-vote: nothing is partitioned. When the
   * log has gone on since, the leader has given that up, and may count on its lease again. A leader
   * of TiKV does not say where its log ends; it writes nothing until its successor leads.
   */
  void onTimeoutNow(Message order) {
    boolean isCurrent = order.getIndex() == 0 || order.getIndex() == peer.log.lastIndex();
    if (isCurrent && mayCampaign()) {
      becomeCandidate(true);
    }
  }

  /** A peer that has yet to apply a conf change may count votes by the wrong members. */
  private boolean mayCampaign() {
    return peer.promotable() && !peer.campaignsHeld && !hasUnappliedConfChange();
  }

  private boolean hasUnappliedConfChange() {
    long from = peer.log.applied() + 1;
    while (from <= peer.log.committed()) {
      List<Entry> page = peer.log.unapplied(from, peer.config.maxCommittedSizePerReady());
      for (Entry entry : page) {
        if (entry.getEntryType() != EntryType.EntryNormal) {
          return true;
        }
      }
      from = page.isEmpty() ? Long.MAX_VALUE : page.getLast().getIndex() + 1;
    }
    return false;
  }

  private void becomePreCandidate() {
    Role.PreCandidate preCandidate = new Role.PreCandidate();
    become(preCandidate);
    preCandidate.votes.record(peer.id, true);
    requestVotes(MessageType.MsgRequestPreVote, peer.term() + 1, false);
    countPreVotes(preCandidate);
  }

  private void becomeCandidate(boolean transfer) {
    peer.enterTerm(peer.term() + 1);
    peer.voteFor(peer.id);
    become(new Role.Candidate());
    requestVotes(MessageType.MsgRequestVote, peer.term(), transfer);
  }

  private void become(Role role) {
    peer.role = role;
    restartElectionTimeout();
  }

  private void restartElectionTimeout() {
    peer.electionElapsed = 0;
    peer.unreachableLeader = 0;
    peer.electionTimeout =
        peer.config
            .random()
            .nextInt(peer.config.minElectionTicks(), peer.config.maxElectionTicks());
  }

  /**
   * The link to the leader broke, as it does at once when the leader's process dies. The election
   * then begins as soon as those who heard of that leader may vote again, not at a random later
   * tick; voters take turns by their ids, far enough apart that a vote is not split. Pre-votes are
   * asked for a little before, so that the answers are there by then: who is asked keeps the
   * question until its votes are free, and a pre-candidate stands only when its own is.
   *
   * <p>A leader that lives is heard again before, and nothing comes of it but that this peer's
   * timeout stays short until the next election: its last message may arrive after the link was
   * seen to break, so hearing it once more proves nothing. While the link stays broken that is told
   * again and again; the first time counts, or it would undo {@link #yieldTo}.
   */
  void onLeaderUnreachable(long leaderId) {
    if (peer.unreachableLeader == leaderId) {
      return;
    }
    peer.unreachableLeader = leaderId;
    int turn = 0;
    for (long voter : peer.configuration.members()) {
      turn += voter < peer.id && voter != leaderId && peer.configuration.isVoter(voter) ? 1 : 0;
    }
    int first = peer.config.minElectionTicks() + (peer.config.preVote() ? -EARLY_TICKS : 1);
    peer.electionTimeout =
        Math.min(first + STAGGER_TICKS * turn, peer.config.maxElectionTicks() - 1);
  }

  private void requestVotes(MessageType type, long term, boolean transfer) {
    for (long voter : peer.configuration.members()) {
      if (voter == peer.id || !peer.configuration.isVoter(voter)) {
        continue;
      }
      Message.Builder request =
          Message.newBuilder()
              .setMsgType(type)
              .setFrom(peer.id)
              .setTo(voter)
              .setTerm(term)
              .setIndex(peer.log.lastIndex())
              .setLogTerm(peer.log.lastTerm())
              .setCommit(peer.log.committed())
              .setPriority(peer.config.priority())
              .setDeprecatedPriority(Math.max(0, peer.config.priority()));
      if (transfer) {
        request.setContext(TRANSFER);
      }
      if (type == MessageType.MsgRequestVote) {
        peer.outbox.sendAfterWrite(request.build());
      } else {
        peer.outbox.send(request.build());
      }
    }
  }

  /** This peer's vote in {@code term} is durable. */
  void onVoteDurable(long term, long vote) {
    if (peer.role instanceof Role.Candidate candidate && term == peer.term() && vote == peer.id) {
      candidate.votes.record(peer.id, true);
      countVotes(candidate);
    }
  }

  /** Whether a leader that was heard of may count on this peer not to vote. */
  boolean withholdsVote() {
    return peer.config.checkQuorum()
        && (peer.embargoTicks > 0 || peer.role.kind() == RaftRole.LEADER);
  }

  /**
   * Whether the leader wants this candidate to take over. It does not any more when there are
   * entries that the candidate lacks.
   */
  boolean isForced(Message request) {
    return request.getContext().equals(TRANSFER)
        && peer.log.isUpToDate(request.getIndex(), request.getLogTerm());
  }

  /** Grants or refuses a vote or pre-vote; the request's term is not below ours. */
  void onVoteRequest(Message request) {
    boolean pre = request.getMsgType() == MessageType.MsgRequestPreVote;
    if (mayVoteFor(request, pre) && isEligible(request)) {
      Message.Builder grant =
          peer.message(responseType(pre), request.getFrom()).setTerm(request.getTerm());
      if (pre) {
        yieldTo(request.getFrom());
        peer.outbox.send(grant.build());
      } else {
        peer.electionElapsed = 0;
        peer.voteFor(request.getFrom());
        peer.outbox.sendAfterWrite(grant.build());
      }
    } else {
      refuse(request, pre);
    }
  }

  /**
   * Lets the one stand first who has just been told that it may win: two candidates of one term
   * would split the votes, and a random timeout would pass before the next try. Of two that ask
   * each other at the same time, the one with the smaller id goes on.
   */
  private void yieldTo(long other) {
    switch (peer.role) {
      case Role.PreCandidate _ when other < peer.id -> peer.role = new Role.Follower(0);
      case Role.Follower _ -> {}
      case Role.PreCandidate _, Role.Candidate _, Leader _ -> {
        return;
      }
    }
    peer.electionTimeout = Math.max(peer.electionTimeout, peer.electionElapsed + YIELD_TICKS);
  }

  private boolean mayVoteFor(Message request, boolean pre) {
    return peer.vote() == request.getFrom()
        || (peer.vote() == 0 && peer.leaderId() == 0)
        || (pre && request.getTerm() > peer.term());
  }

  /**
   * Whether the candidate may win as far as this peer is concerned. One of lower priority may when
   * it has more to offer, or when a leader chose it.
   */
  private boolean isEligible(Message request) {
    long theirs =
        request.getPriority() != 0 ? request.getPriority() : request.getDeprecatedPriority();
    return peer.log.isUpToDate(request.getIndex(), request.getLogTerm())
        && (request.getIndex() > peer.log.lastIndex()
            || peer.config.priority() <= theirs
            || isForced(request));
  }

  /** A refusal says what is committed, see {@link #learnCommit}. */
  void refuse(Message request, boolean pre) {
    long committed = peer.log.committed();
    peer.outbox.send(
        peer.message(responseType(pre), request.getFrom())
            .setReject(true)
            .setCommit(committed)
            .setLogTerm(Math.max(0, peer.log.termAt(committed)))
            .build());
  }

  /**
   * Takes over the commit index of a peer that refused a vote, if this log holds the same entry
   * there. Without it a group could be stuck: a peer that does not know that a joint phase has
   * ended needs the vote of one that has left and whose log is longer, and neither can lead.
   */
  private void learnCommit(Message response) {
    boolean known =
        response.getCommit() > peer.log.committed()
            && response.getLogTerm() > 0
            && peer.log.matches(response.getCommit(), response.getLogTerm());
    if (!known || peer.role.kind() == RaftRole.LEADER) {
      return;
    }
    peer.log.commitTo(response.getCommit());
    if (peer.role.kind() != RaftRole.FOLLOWER && hasUnappliedConfChange()) {
      becomeFollower(peer.term(), 0);
    }
  }

  private static MessageType responseType(boolean pre) {
    return pre ? MessageType.MsgRequestPreVoteResponse : MessageType.MsgRequestVoteResponse;
  }

  /** An answer to a vote or pre-vote; stale ones are for a role that is over. */
  void onVoteResponse(Message response) {
    boolean pre = response.getMsgType() == MessageType.MsgRequestPreVoteResponse;
    if (pre && peer.role instanceof Role.PreCandidate preCandidate) {
      preCandidate.votes.record(response.getFrom(), !response.getReject());
      countPreVotes(preCandidate);
    } else if (!pre && peer.role instanceof Role.Candidate candidate) {
      candidate.votes.record(response.getFrom(), !response.getReject());
      countVotes(candidate);
    }
    if (response.getReject()) {
      learnCommit(response);
    }
  }

  private void countPreVotes(Role.PreCandidate preCandidate) {
    switch (peer.quorum().vote(preCandidate.votes)) {
      case WON -> {
        if (!owesLease()) {
          becomeCandidate(false);
        }
      }
      case LOST -> becomeFollower(peer.term(), 0);
      case PENDING -> {}
    }
  }

  private void countVotes(Role.Candidate candidate) {
    VoteTally votes = candidate.votes;
    switch (peer.quorum().vote(votes)) {
      case WON -> becomeLeader();
      case LOST -> becomeFollower(peer.term(), 0);
      case PENDING -> {}
    }
  }

  void becomeFollower(long term, long leaderId) {
    peer.enterTerm(term);
    follow(new Role.Follower(leaderId));
  }

  /** Becomes a follower in the current term. */
  void follow(Role.Follower follower) {
    become(follower);
  }

  private void becomeLeader() {
    if (peer.vote() != peer.id || peer.log.hasPendingSnapshot()) {
      throw new RaftInvariantException("peer " + peer.id + " must not lead term " + peer.term());
    }
    restartElectionTimeout();
    peer.embargoTicks = 0;
    replication.lead();
  }

  /** A live leader was heard of: elections wait, and so do votes. */
  void onLeaderHeard(Role.Follower follower, long leaderId) {
    if (follower.leaderId != 0 && follower.leaderId != leaderId) {
      throw new RaftInvariantException(
          "two leaders in term " + peer.term() + ": " + follower.leaderId + " and " + leaderId);
    }
    follower.leaderId = leaderId;
    peer.deferredRequest = null;
    peer.unreachableLeader = 0;
    peer.electionElapsed = 0;
    peer.embargoTicks = peer.config.electionTicks();
  }
}
