package io.rutile.store.peer.leadership;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.raft.core.RaftNode;
import io.rutile.store.liveness.LivenessView;
import io.rutile.store.liveness.LivenessView.State;
import io.rutile.store.peer.log.PeerMessenger;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.agrona.collections.Hashing;
import org.jspecify.annotations.Nullable;

/**
 * Fast failover: elects a new leader when store liveness detects that the leader's store has
 * failed, without waiting for Raft's timers, which keep running as the fallback. Owned by: store
 * loop.
 *
 * <p>A follower that has heard from a leader normally withholds its vote for an election timeout
 * (the <em>vote embargo</em>), because the leader's lease relies on that. With store liveness, the
 * lease also depends on the <em>support</em> of the follower's store: its time-limited promise not
 * to declare the leader's store failed. So the follower may vote as soon as its store has withdrawn
 * that support.
 *
 * <p>A peer campaigns against a leader only when the stores that suspect the leader's store,
 * including its own, form a quorum, so a store that is cut off or was paused does not start
 * elections. Voters campaign one after another, in an order that differs by region, which avoids
 * split votes and spreads the new leaders. A voter campaigns early when a client is waiting for it,
 * or when it has rejected a candidate whose log is behind.
 *
 * <p>The store loop schedules {@link #attempt}s, to limit the number of concurrent elections.
 */
public final class Failover {
  /** No attempt is needed. */
  public static final long NEVER = Long.MAX_VALUE;

  /**
   * The maximum number of campaigns. The pause doubles after each, so together they take about as
   * long as Raft's election timeout.
   */
  private static final int MAX_CAMPAIGNS = 5;

  private final Replica replica;
  private final RaftNode node;
  private final LeaseKeeper lease;
  private LeaderStamp stamp = new LeaderStamp();

  /** Until when a leader may rely on what this peer acknowledged before it was restarted. */
  private long restartEmbargoNanos;

  private @Nullable RegionImage watched;
  private boolean scheduled;
  private boolean closed;
  private int campaigns;

  /** Whether the peer has restarted as a follower, and has seen no sign of an election since. */
  private boolean expectsLeader;

  /** The time until which an election may be in flight, which a campaign would only disrupt. */
  private long contestedUntilNanos;

  /**
   * The time before which this peer does not campaign: {@link #contestedUntilNanos}, plus the
   * backoff after failed campaigns.
   */
  private long waitUntilNanos;

  Failover(Replica replica, LeaseKeeper lease, boolean mayBeBoundByLease) {
    this.lease = lease;
    this.replica = replica;
    this.node = replica.node();
    long now = replica.store().clock().monotonicNanos();
    long embargo = mayBeBoundByLease ? replica.store().config().election().timeout().toNanos() : 0;
    this.restartEmbargoNanos = now + embargo;
    this.contestedUntilNanos = restartEmbargoNanos;
    this.waitUntilNanos = restartEmbargoNanos;
  }

  /**
   * Takes over the embargo of the uninitialized peer that a split replaces. Unlike after a restart,
   * the leader that the old peer acknowledged is known.
   */
  public void inheritEmbargo(Failover previous) {
    stamp = previous.stamp;
    restartEmbargoNanos = previous.restartEmbargoNanos;
    contestedUntilNanos = restartEmbargoNanos;
    waitUntilNanos = restartEmbargoNanos;
  }

  /**
   * Whether no lease relies on this peer once its store's promises of support have expired: it
   * would vote now, or as soon as that support was withdrawn.
   */
  public boolean isBoundOnlyByStoreLiveness() {
    return !isInRestartEmbargo()
        && (node.elections().embargoTicks() == 0
            || (stamp.term() > lease.term() && stamp.isWatched(view())));
  }

  /**
   * Shortens the vote embargo after a restart, for a peer for which {@link
   * #isBoundOnlyByStoreLiveness} was true when its store stopped.
   *
   * @param promise how long leases may rely on the store's support
   * @param wasLastLeader whether the peer was the last leader or candidate that it knows of. While
   *     all voters are up, only such a peer campaigns early, since other peers most likely have a
   *     leader that has yet to reach them
   */
  public void shortenRestartEmbargo(Duration promise, boolean wasLastLeader) {
    long end = replica.store().clock().monotonicNanos() + promise.toNanos();
    if (end - restartEmbargoNanos < 0) {
      restartEmbargoNanos = end;
      contestedUntilNanos = end;
      waitUntilNanos = end;
      expectsLeader = !wasLastLeader;
    }
  }

  /** Registers the region's current members with store liveness. */
  public void tick() {
    if (watched != replica.image()) {
      watched = replica.image();
      for (Peer member : watched.region().getPeersList()) {
        replica.store().liveness().watch(member.getStoreId());
      }
    }
    node.elections().suspendCampaigns(view().isStandingDown());
  }

  /**
   * Called before each Raft tick. A lease may depend on this follower until it gives notice that
   * its vote embargo is about to end.
   */
  public void beforeRaftTick() {
    if (node.elections().embargoTicks() == replica.store().config().election().noticeTicks() + 1
        || replica.isRecovering()) {
      announceEmbargoEnd();
    }
  }

  private void announceEmbargoEnd() {
    replica.store().liveness().reportDoubt(stamp.storeId());
  }

  /**
   * Steps a message. Also records the support epoch in a leader's message, and reacts to another
   * candidate's vote request.
   */
  public void step(RaftMessage envelope, Message message) {
    MessageType type = message.getMsgType();
    if (type == MessageType.MsgRequestVote || type == MessageType.MsgRequestPreVote) {
      stepVoteRequest(message);
      return;
    }
    node.step(message);
    if (PeerMessenger.isFromLeader(type) && message.getTerm() == node.term()) {
      stamp.onLeaderMessage(envelope);
    }
  }

  private void stepVoteRequest(Message request) {
    expectsLeader = false;
    boolean released = tryLiftEmbargo(stamp.isResignedBy(request) || isSupportWithdrawn(view()));
    node.step(request);
    if (!node.elections().outranks(request)) {
      // The last leader does not wait for a pre-vote, which its followers may be ignoring until it
      // campaigns itself.
      if (request.getMsgType() == MessageType.MsgRequestVote || lease.term() <= stamp.term()) {
        waitFor(staggerNanos());
      }
    } else if ((released || rank() >= 0) && now() - contestedUntilNanos >= 0) {
      // Campaign even during a backoff: this candidate may be the voter that earlier campaigns
      // lacked.
      campaign();
    }
  }

  /** Called when the peer is destroyed. An attempt may still be scheduled. */
  public void close() {
    closed = true;
    // Announce the end of the embargo, because a reloaded peer cannot tell which leader it
    // acknowledged. A removed peer never votes again, so it need not announce anything.
    if (!replica.image().initialized() || replica.image().isMember(replica.peerId())) {
      announceEmbargoEnd();
    }
  }

  /** Campaigns early, since a client is waiting for a leader. */
  void onMisdirectedRequest() {
    // With many regions, the store loop may not have scheduled this peer's failover yet.
    if ((scheduled || isSupportWithdrawn(view())) && !isWaiting() && rank() >= 0) {
      tryLiftEmbargo(isSupportWithdrawn(view()));
      campaign();
    }
  }

  /** Whether store liveness notices the failure of that member, even if this peer hibernates. */
  boolean isWatched(long peerId) {
    return lease.isLeading() ? lease.isMonitored(peerId) : stamp.isWatched(view());
  }

  /** Whether the leader may be gone, as opposed to cut off from this store alone. */
  boolean suspectsLeader() {
    LivenessView view = view();
    return view.isUnfit(stamp.storeId())
        || (isSupportWithdrawn(view)
            && (view.canVote(stamp.storeId())
                || node.elections().isQuorum(id -> !trustsLeader(id, view))));
  }

  private boolean trustsLeader(long peerId, LivenessView view) {
    Peer member = replica.image().peer(peerId);
    return member == null
        || member.getStoreId() == stamp.storeId()
        || (view.canVote(member.getStoreId())
            && !view.suspects(member.getStoreId(), stamp.storeId()));
  }

  /** Whether this follower's store still supports its leader, and will notice if that ends. */
  public boolean supportsLeader() {
    return stamp.isWatched(view()) && !stamp.isWithdrawn(view());
  }

  /**
   * Reacts to a change of the store's liveness view, or to the loss of leadership.
   *
   * @return when to call {@link #attempt}; {@link #NEVER} also when a call is already scheduled
   */
  public long schedule(long changedNanos, boolean hasWritesInFlight) {
    node.elections().suspendCampaigns(view().isStandingDown());
    if (lease.isLeading()) {
      lease.refresh();
      if (!node.isQuiesced()) {
        replica.markDirty();
      }
    }
    if (isWaiting()) {
      // A candidate's request may have been deferred before the support ended.
      tryLiftEmbargo(isSupportWithdrawn(view()));
    }
    // The voter that earlier campaigns lacked may be back, so their backoff ends.
    campaigns = 0;
    waitUntilNanos = contestedUntilNanos;
    int rank = rank();
    if (scheduled || (rank < 0 && !(hasWritesInFlight && isCutOffFromLeader()))) {
      return NEVER;
    }
    scheduled = true;
    // If no leader has failed, another election may be in flight, so let that one go first. The
    // last leader is next, since its followers may be waiting for it.
    int position = rank;
    if (rank < 0 || lease.term() > stamp.term()) {
      position = 1;
    } else if (!isSupportWithdrawn(view())) {
      position++;
    }
    // Among regions that are due, the active ones go first.
    return changedNanos + position * staggerNanos() - (node.isQuiesced() ? 0 : 1);
  }

  /** Campaigns if the region still needs it. Returns when to call again, or {@link #NEVER}. */
  public long attempt() {
    scheduled = campaigns < MAX_CAMPAIGNS && rank() >= 0;

    if (scheduled && !isWaiting()) {
      tryLiftEmbargo(isSupportWithdrawn(view()));
      campaign();
    }
    return scheduled ? waitUntilNanos : NEVER;
  }

  /** Whether this peer has led, or has heard from a leader, since it was loaded. */
  public boolean hasHadLeader() {
    return stamp.term() != 0 || lease.term() != 0;
  }

  /** Whether this peer has started an election that is still undecided. */
  public boolean isElecting() {
    return campaigns > 0 && node.leaderId() == 0 && isWaiting() && !closed;
  }

  /**
   * Whether this peer will not soon learn the outcome of writes that it proposed as leader. They
   * may still commit, so their clients must not be told NotLeader.
   */
  public boolean isCutOffFromLeader() {
    return lease.isSuspended()
        || (!node.isLeader() && (node.leaderId() == 0 || view().isStandingDown()));
  }

  /**
   * Lifts the vote embargo if no lease depends on it any more; returns whether that is so.
   *
   * @param leaseEnded whether the lease of the last known leader has ended
   */
  private boolean tryLiftEmbargo(boolean leaseEnded) {
    boolean onlyRestarted = stamp.term() == 0 && node.elections().embargoTicks() > 0;
    boolean released = (leaseEnded || onlyRestarted) && !isInRestartEmbargo();
    if (released) {
      node.elections().forgetLeader();
      replica.wake();
    }
    return released;
  }

  /** Whether this store has withdrawn support from the last leader, if that was another peer. */
  private boolean isSupportWithdrawn(LivenessView view) {
    return !node.isLeader() && stamp.term() > lease.term() && stamp.isWithdrawn(view);
  }

  private boolean isInRestartEmbargo() {
    return now() - restartEmbargoNanos < 0;
  }

  private void campaign() {
    waitFor(staggerNanos() << Math.min(campaigns++, MAX_CAMPAIGNS));
    node.campaign();
    replica.markDirty();
  }

  /** This peer's position in the campaign order, or -1 if it should not campaign. */
  private int rank() {
    LivenessView view = view();
    boolean withdrawn = isSupportWithdrawn(view);
    if (node.isLeader() || !(withdrawn || isLeaderless(view)) || !mayCampaign(view)) {
      return -1;
    }
    // Once a later term has begun, the election must finish even if the leader's store is back.
    boolean deposing = withdrawn && node.term() == stamp.term();
    List<Long> agreeingVoters = new ArrayList<>();
    for (Peer member : replica.image().region().getPeersList()) {
      long storeId = member.getStoreId();
      boolean agrees =
          view.canVote(storeId) && (!deposing || view.suspects(storeId, stamp.storeId()));
      if (RegionImage.isVoter(member) && (member.getId() == replica.peerId() || agrees)) {
        agreeingVoters.add(member.getId());
      }
    }
    if (!agreeingVoters.contains(replica.peerId())
        || !node.elections().isQuorum(agreeingVoters::contains)) {
      return -1;
    }
    int first = Math.floorMod(Hashing.hash(replica.regionId()), agreeingVoters.size());
    return Math.floorMod(agreeingVoters.indexOf(replica.peerId()) - first, agreeingVoters.size());
  }

  /**
   * Whether the region may have no leader: its leader stepped down, a candidate failed in
   * mid-election, or this peer has heard of no leader since it started.
   */
  private boolean isLeaderless(LivenessView view) {
    return node.leaderId() == 0
        && (node.elections().embargoTicks() == 0 || stamp.term() == 0)
        && otherVoterStores().noneMatch(storeId -> view.state(storeId) == State.LEGACY)
        && !(expectsLeader && stamp.term() == 0 && otherVoterStores().allMatch(view::canVote));
  }

  private LongStream otherVoterStores() {
    return replica.image().region().getPeersList().stream()
        .filter(member -> RegionImage.isVoter(member) && member.getId() != replica.peerId())
        .mapToLong(Peer::getStoreId);
  }

  private boolean mayCampaign(LivenessView view) {
    return node.elections().promotable()
        && !view.isStandingDown()
        && !replica.isFrozen()
        && !closed;
  }

  private boolean isWaiting() {
    return now() - waitUntilNanos < 0;
  }

  private void waitFor(long nanos) {
    contestedUntilNanos = later(contestedUntilNanos, now() + staggerNanos());
    waitUntilNanos = later(waitUntilNanos, now() + nanos);
  }

  private static long later(long aNanos, long bNanos) {
    return aNanos - bNanos > 0 ? aNanos : bNanos;
  }

  /** The time that one voter gets to win before the next one tries. */
  private long staggerNanos() {
    return replica.store().liveness().timeout().toNanos() / 2;
  }

  private long now() {
    return replica.host().iterationNanos();
  }

  private LivenessView view() {
    return replica.store().liveness().view();
  }
}
