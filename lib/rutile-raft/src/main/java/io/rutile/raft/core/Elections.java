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
 * Leader election: timeouts, campaigns and votes (Raft paper 5.2, 5.4.1; thesis 4.2.3, 9.6). The
 * public methods let the driver (the code that runs the {@link RaftNode}) influence elections.
 *
 * <p>{@code MsgRequestVote} is sent, and a candidate's own vote counted, only once its term, vote
 * and log are durable. So a peer that crashes cannot collect votes for a request that it has
 * forgotten, or lead a term that it may enter again.
 *
 * <p>A peer that has heard from a leader grants no vote for an election timeout, except in a leader
 * transfer or after {@link #forgetLeader}. This period is called the <em>vote embargo</em>, and
 * leader leases rely on it.
 */
public final class Elections {
  /** The context of a campaign for a leader transfer. TiKV uses the same bytes. */
  static final ByteString CAMPAIGN_TRANSFER = ByteString.copyFromUtf8("CampaignTransfer");

  /**
   * The delay between successive voters' campaigns after they lose the leader. It is longer than an
   * election takes.
   */
  private static final int STAGGER_TICKS = 2;

  /** How long a peer delays its own campaign after granting a pre-vote. */
  private static final int YIELD_TICKS = STAGGER_TICKS + 1;

  /** How long before the embargo ends pre-votes are requested, if the leader is unreachable. */
  private static final int EARLY_PRE_VOTE_TICKS = 2;

  /**
   * Unsafe recovery advances the term by this much, to skip any terms that the lost voters may have
   * led without this peer's knowledge.
   */
  private static final long RECOVERY_TERM_GAP = 1000;

  private final PeerState peer;
  private final Replication replication;

  Elections(PeerState peer, Replication replication) {
    this.peer = peer;
    this.replication = replication;
    restartElectionTimeout();
  }

  /** Makes a leader a follower in the same term. */
  public void stepDown() {
    peer.wake();
    if (peer.role instanceof Leader) {
      becomeFollower(peer.term(), 0);
    }
  }

  /** Suspends or resumes campaigning. A suspended peer still votes. */
  public void suspendCampaigns(boolean suspended) {
    peer.campaignsSuspended = suspended;
  }

  /** The remaining ticks of the vote embargo, if no further leader message arrives. */
  public int embargoTicks() {
    return peer.embargoTicks;
  }

  /** Whether this peer would reject that vote request because of its log or priority. */
  public boolean outranks(Message request) {
    return !isEligible(request);
  }

  /** Whether the given voters form a quorum, in both halves of a joint configuration. */
  public boolean isQuorum(LongPredicate voters) {
    return peer.quorum().vote(id -> voters.test(id) ? Vote.YES : Vote.NO) == VoteResult.WON;
  }

  /** Whether this peer is the only voter, and the configuration is not joint. */
  public boolean isOnlyVoter() {
    return peer.isOnlyVoter();
  }

  /** Whether this peer is eligible to lead, and is not restoring a snapshot. */
  public boolean promotable() {
    return peer.promotable();
  }

  /**
   * Excludes voters from the quorum, until it is called again with an empty collection. A leader
   * steps down, so that acknowledgments collected under one quorum never count towards the other.
   * While voters are excluded, this peer may lead even as a learner, and holds no lease.
   *
   * <p>This breaks Raft's guarantees, and is only for unsafe recovery: entries that only the lost
   * voters had are gone, and a lost voter that is in fact alive may have committed different
   * entries.
   */
  public void excludeLostVoters(Collection<Long> voters) {
    peer.wake();
    peer.lostVoters = Majority.of(voters.stream().mapToLong(Long::longValue).toArray());
    if (!voters.isEmpty()) {
      becomeFollower(peer.term() + RECOVERY_TERM_GAP, 0);
    } else if (peer.role.kind() != RaftRole.FOLLOWER) {
      becomeFollower(peer.term(), 0);
    }
  }

  public boolean hasLostVoters() {
    return !peer.lostVoters.isEmpty();
  }

  void tick() {
    peer.electionElapsed++;
    if (peer.embargoTicks > 0 && --peer.embargoTicks == 0) {
      onEmbargoEnded();
    }
    boolean timedOut = peer.electionElapsed >= peer.electionTimeout;
    if (timedOut && peer.promotable() && !mustDelayCampaign()) {
      peer.electionElapsed = 0;
      campaign();
    }
  }

  /**
   * Defers a vote request until the embargo ends, so that the candidate need not wait a whole
   * timeout to retry. A pre-vote request may arrive early on purpose (see {@link
   * #onLeaderUnreachable}), or because the peers' ticks are not aligned. A vote request arrives
   * early when another peer has already announced the candidate's term.
   */
  void deferRequest(Message request) {
    peer.deferredRequest = request;
  }

  /**
   * Lifts the vote embargo. Safe only if the driver knows that no lease relies on this peer any
   * more; see {@link LeaderLease#resetBounds}.
   */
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
    Message deferred = peer.deferredRequest;
    peer.deferredRequest = null;
    if (deferred != null) {
      boolean isPreVote = deferred.getMsgType() == MessageType.MsgRequestPreVote;
      if (isPreVote ? deferred.getTerm() > peer.term() : deferred.getTerm() == peer.term()) {
        onVoteRequest(deferred);
      }
    }
    if (peer.role instanceof Role.PreCandidate preCandidate) {
      countPreVotes(preCandidate);
    }
  }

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

  /**
   * Whether the campaign must wait for the vote embargo to end. Pre-votes may be requested earlier
   * if the leader is unreachable.
   */
  private boolean mustDelayCampaign() {
    boolean leaderGone = peer.unreachableLeader != 0 && peer.config.preVote();
    return isBoundByLease() && !leaderGone;
  }

  /** Whether a lease may rely on this peer not to campaign. */
  private boolean isBoundByLease() {
    return isUnderVoteEmbargo() && !peer.isOnlyVoter();
  }

  /**
   * Campaigns for a leader transfer, without a pre-vote. The request is ignored if the log has
   * grown since it was sent, because the leader has then aborted that transfer and may rely on its
   * lease again. A TiKV leader sends no index, but appends nothing until its successor takes over.
   */
  void onTimeoutNow(Message message) {
    boolean isCurrent = message.getIndex() == 0 || message.getIndex() == peer.log.lastIndex();
    if (isCurrent && mayCampaign()) {
      becomeCandidate(true);
    }
  }

  /**
   * Whether this peer may campaign. It may not with an unapplied conf change, because it might
   * count votes against the wrong configuration.
   */
  private boolean mayCampaign() {
    return peer.promotable() && !peer.campaignsSuspended && !hasUnappliedConfChange();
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
   * Brings the election forward when the connection to the leader breaks, which happens at once if
   * the leader's process dies. Voters campaign as soon as the embargo ends, staggered by ID to
   * avoid a split vote. Pre-votes are requested slightly earlier: each recipient defers its
   * response until its own embargo ends, and the pre-candidate also waits for its own embargo.
   *
   * <p>If the leader is alive, one of its messages arrives before then, and the only effect is a
   * short election timeout until the next election. The timeout stays short because a dead leader's
   * last message may arrive after the connection broke, so one more message proves nothing. A
   * broken connection is reported repeatedly. Only the first report counts, since later ones would
   * undo {@link #yieldTo}.
   */
  void onLeaderUnreachable(long leaderId) {
    if (peer.unreachableLeader == leaderId) {
      return;
    }
    peer.unreachableLeader = leaderId;
    int position = 0;
    for (long voter : peer.configuration.members()) {
      position += voter < peer.id && voter != leaderId && peer.configuration.isVoter(voter) ? 1 : 0;
    }
    int earliestTimeout =
        peer.config.minElectionTicks() + (peer.config.preVote() ? -EARLY_PRE_VOTE_TICKS : 1);
    peer.electionTimeout =
        Math.min(earliestTimeout + STAGGER_TICKS * position, peer.config.maxElectionTicks() - 1);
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
        request.setContext(CAMPAIGN_TRANSFER);
      }
      if (type == MessageType.MsgRequestVote) {
        peer.outbox.sendAfterWrite(request.build());
      } else {
        peer.outbox.send(request.build());
      }
    }
  }

  /** Counts a candidate's own vote, which is now durable. */
  void onVoteDurable(long term, long vote) {
    if (peer.role instanceof Role.Candidate candidate && term == peer.term() && vote == peer.id) {
      candidate.votes.record(peer.id, true);
      countVotes(candidate);
    }
  }

  /** Whether the vote embargo is in effect. */
  boolean isUnderVoteEmbargo() {
    return peer.config.checkQuorum()
        && (peer.embargoTicks > 0 || peer.role.kind() == RaftRole.LEADER);
  }

  /** Whether the request belongs to a leader transfer and the candidate's log is up to date. */
  boolean isForced(Message request) {
    return request.getContext().equals(CAMPAIGN_TRANSFER)
        && peer.log.isUpToDate(request.getIndex(), request.getLogTerm());
  }

  /** Grants or rejects a vote or pre-vote. The request's term is at least ours. */
  void onVoteRequest(Message request) {
    boolean isPreVote = request.getMsgType() == MessageType.MsgRequestPreVote;
    if (mayVoteFor(request, isPreVote) && isEligible(request)) {
      Message.Builder grant =
          peer.message(responseType(isPreVote), request.getFrom()).setTerm(request.getTerm());
      if (isPreVote) {
        yieldTo(request.getFrom());
        peer.outbox.send(grant.build());
      } else {
        peer.electionElapsed = 0;
        peer.voteFor(request.getFrom());
        peer.outbox.sendAfterWrite(grant.build());
      }
    } else {
      rejectVote(request, isPreVote);
    }
  }

  /**
   * Delays this peer's campaign after it grants a pre-vote. Two candidates in one term would split
   * the vote, and wait a random timeout to retry. If two pre-candidates request each other's
   * pre-vote at the same time, the one with the lower ID continues.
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

  private boolean mayVoteFor(Message request, boolean isPreVote) {
    return peer.vote() == request.getFrom()
        || (peer.vote() == 0 && peer.leaderId() == 0)
        || (isPreVote && request.getTerm() > peer.term());
  }

  /**
   * Whether the candidate's log and priority qualify it for a vote. A candidate with a lower
   * priority qualifies only if its log is longer, or in a leader transfer.
   */
  private boolean isEligible(Message request) {
    long candidatePriority =
        request.getPriority() != 0 ? request.getPriority() : request.getDeprecatedPriority();
    return peer.log.isUpToDate(request.getIndex(), request.getLogTerm())
        && (request.getIndex() > peer.log.lastIndex()
            || peer.config.priority() <= candidatePriority
            || isForced(request));
  }

  /** Sends a vote rejection, which carries the commit index; see {@link #learnCommit}. */
  void rejectVote(Message request, boolean isPreVote) {
    long committed = peer.log.committed();
    peer.outbox.send(
        peer.message(responseType(isPreVote), request.getFrom())
            .setReject(true)
            .setCommit(committed)
            .setLogTerm(Math.max(0, peer.log.termAt(committed)))
            .build());
  }

  /**
   * Adopts the commit index from a vote rejection, if this log has the same entry there. Otherwise
   * a group could deadlock: a peer that does not know that the joint state has ended needs the vote
   * of a removed peer with a longer log, and neither can lead.
   */
  private void learnCommit(Message response) {
    boolean canAdvance =
        response.getCommit() > peer.log.committed()
            && response.getLogTerm() > 0
            && peer.log.matches(response.getCommit(), response.getLogTerm());
    if (!canAdvance || peer.role.kind() == RaftRole.LEADER) {
      return;
    }
    peer.log.commitTo(response.getCommit());
    if (peer.role.kind() != RaftRole.FOLLOWER && hasUnappliedConfChange()) {
      becomeFollower(peer.term(), 0);
    }
  }

  private static MessageType responseType(boolean isPreVote) {
    return isPreVote ? MessageType.MsgRequestPreVoteResponse : MessageType.MsgRequestVoteResponse;
  }

  /** Counts a vote or pre-vote response, unless this peer has left the role that requested it. */
  void onVoteResponse(Message response) {
    boolean isPreVote = response.getMsgType() == MessageType.MsgRequestPreVoteResponse;
    if (isPreVote && peer.role instanceof Role.PreCandidate preCandidate) {
      preCandidate.votes.record(response.getFrom(), !response.getReject());
      countPreVotes(preCandidate);
    } else if (!isPreVote && peer.role instanceof Role.Candidate candidate) {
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
        if (!isBoundByLease()) {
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
    replication.becomeLeader();
  }

  /** Restarts the election timeout and the vote embargo. */
  void onLeaderContact(Role.Follower follower, long leaderId) {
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
