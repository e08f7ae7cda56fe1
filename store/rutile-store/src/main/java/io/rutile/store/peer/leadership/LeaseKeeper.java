package io.rutile.store.peer.leadership;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.raft.core.LeaderLease;
import io.rutile.raft.core.LeaseBound;
import io.rutile.raft.core.RaftNode;
import io.rutile.store.liveness.LivenessView;
import io.rutile.store.liveness.LivenessView.State;
import io.rutile.store.peer.log.PeerMessenger;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the leader's lease, and ties it to store liveness. In that protocol a store
 * <em>supports</em> another by promising, for a limited time, not to declare it failed. Owned by:
 * store loop.
 *
 * <p>A leader becomes <em>covered</em> when the stores of all voters use the protocol and a quorum
 * of them supports its store. Its lease is then bounded by that support, and only responses from
 * supporting stores extend it. Its appends, heartbeats and snapshots are stamped with the epoch of
 * the recipient store's support. A leader that is not covered relies on Raft's timers alone.
 *
 * <p>A covered leader that loses the quorum's support is <em>suspended</em>, unless its store is
 * standing down: it serves only stale reads and sends no appends or heartbeats, but keeps its term
 * until check-quorum ends it. So no election is needed if the support returns before then.
 *
 * <p>A change in the support that the lease depends on, or in a covered region's members,
 * invalidates the lease and increments a revision number, which is part of the stamp. So a lease
 * depends only on messages with the current stamp, and a follower can distinguish those from older
 * messages.
 */
public final class LeaseKeeper {
  private final Replica replica;
  private LeaderLease lease;
  private boolean leading;
  private long term;
  private LivenessView view;
  private RegionImage image;
  private boolean covered;
  private boolean suspended;
  private long revision;

  /** Members whose stores are down; empty unless covered. */
  private List<Long> down = List.of();

  /** The support deadlines of the other voters' stores; empty unless covered. */
  private List<LeaseBound> bounds = List.of();

  LeaseKeeper(Replica replica) {
    this.replica = replica;
    this.lease = newLease();
    this.view = replica.store().liveness().view();
    this.image = replica.image();
  }

  /** Whether the peer acts as leader. Follows the Raft node's role at the next Ready. */
  boolean isLeading() {
    return leading;
  }

  /** The term in which this peer leads, or last led. */
  long term() {
    return term;
  }

  LeaderLease lease() {
    return lease;
  }

  public boolean isCovered() {
    return covered;
  }

  /** Whether the peer leads, but must refuse requests until a quorum supports it again. */
  public boolean isSuspended() {
    return suspended;
  }

  /** Whether store liveness tells this leader when that member's store fails and returns. */
  boolean isMonitored(long peerId) {
    Peer member = image.peer(peerId);
    return covered && (member == null || view.state(member.getStoreId()) != State.LEGACY);
  }

  /** Whether this leader is covered and no member is down, so that any commit extends its lease. */
  public boolean isUnanimous() {
    return covered && down.isEmpty();
  }

  public boolean isDown(long peerId) {
    return down.contains(peerId);
  }

  /** Starts a term of leadership with a new lease. Must precede the term's first message. */
  void begin() {
    leading = true;
    term = replica.node().term();
    lease.revoke();
    lease = newLease();
    view = replica.store().liveness().view();
    image = replica.image();
    revision = 0;
    covered = allVotersUseLiveness() && hasQuorum();
    down = downMembers();
    bounds = supportBounds();
    if (covered) {
      rebindLease(replica.host().iterationNanos());
    }
  }

  void end() {
    leading = false;
    suspended = false;
    lease.revoke();
  }

  private LeaderLease newLease() {
    return new LeaderLease(term, replica.store().config().election().leaseNanos());
  }

  public void reloadConfig() {
    lease.setLength(replica.store().config().election().leaseNanos());
  }

  /** Notes the start of a heartbeat round, which extends the lease once a quorum answers it. */
  public void onRoundSent(long number) {
    lease.onRoundSent(number, replica.host().iterationNanos());
  }

  /** Extends the lease by confirmed heartbeat rounds, or revokes it during a leader transfer. */
  public void onProgress() {
    if (leading) {
      lease.onProgress(replica.node(), replica.host().iterationNanos());
    }
  }

  /**
   * Extends the lease after a quorum acknowledges a proposal or ReadIndex proposed at {@code
   * proposedNanos} in {@code proposedTerm}.
   */
  public void onCommitted(long proposedTerm, long proposedNanos) {
    if (leading && proposedTerm == term) {
      lease.onCommitted(replica.node(), proposedNanos);
    }
  }

  /**
   * Applies changes of store liveness and of the region's members. Must be called before the node's
   * messages are sent or its progress is used.
   */
  public void refresh() {
    if (!leading) {
      return;
    }
    LivenessView current = replica.store().liveness().view();
    if ((current != view || replica.image() != image) && replica.node().isLeader()) {
      update(current);
    }
  }

  private void update(LivenessView current) {
    RaftNode node = replica.node();
    LivenessView before = view;
    boolean wasCovered = covered;
    boolean wasSuspended = suspended;
    List<Long> wasDown = down;
    List<LeaseBound> oldBounds = bounds;
    boolean membersChanged = image.confVer() != replica.image().confVer();
    view = current;
    image = replica.image();
    boolean supported = hasQuorum();
    if (wasCovered && view.isStandingDown() && !supported && !hasVoter(State.LEGACY)) {
      node.elections().stepDown();
      return;
    }
    covered = allVotersUseLiveness() && (supported || wasCovered);
    suspended = covered && !supported;
    down = downMembers();
    bounds = supportBounds();
    if (covered != wasCovered
        || !bounds.equals(oldBounds)
        || !down.equals(wasDown)
        || (covered && membersChanged)) {
      // Messages of this loop iteration may have left with the old stamps.
      rebindLease(replica.host().iterationNanos() + 1);
    }
    if (covered != wasCovered
        || suspended != wasSuspended
        || (covered && hasNewEpoch(before))
        || !down.containsAll(wasDown)) {
      // Followers need the new stamps, and a returning member has to catch up, even a learner
      // that turns out to lack store liveness. A suspended leader only wakes up, for check-quorum.
      node.ping();
    }
    Peer transferee = image.peer(node.leaderTransferee());
    if (covered && transferee != null && !view.canVote(transferee.getStoreId())) {
      node.abortTransfer();
    }
  }

  private void rebindLease(long fromNanos) {
    revision++;
    lease.resetBounds(bounds, down, fromNanos);
  }

  /**
   * Whether to drop an outgoing message. A suspended leader must not keep its followers from
   * voting, since they may be able to elect another leader. Snapshots are not dropped, because Raft
   * resends a snapshot only after a reported failure.
   */
  public boolean shouldDrop(Message message) {
    MessageType type = message.getMsgType();
    return suspended && (type == MessageType.MsgAppend || type == MessageType.MsgHeartbeat);
  }

  /**
   * Adds the support epoch and revision to an append, heartbeat or snapshot message. These are the
   * messages that make the recipient withhold its vote from other candidates.
   */
  public void stamp(RaftMessage.Builder message) {
    if (PeerMessenger.isFromLeader(message.getMessage().getMsgType())) {
      long epoch = covered ? view.heldEpoch(message.getToPeer().getStoreId()) : 0;
      message.setSupportRevision(revision).setSupportEpoch(epoch);
    }
  }

  private boolean allVotersUseLiveness() {
    return !replica.node().elections().isOnlyVoter()
        && !hasVoter(State.LEGACY)
        && !hasVoter(State.PENDING);
  }

  private boolean hasQuorum() {
    return replica
        .node()
        .elections()
        .isQuorum(id -> id == replica.peerId() || supports(image.peer(id)));
  }

  private boolean supports(@Nullable Peer member) {
    return member != null && view.state(member.getStoreId()) == State.SUPPORTING;
  }

  private boolean hasVoter(State state) {
    return members(state).anyMatch(RegionImage::isVoter);
  }

  private List<Long> downMembers() {
    return covered ? members(State.DOWN).map(Peer::getId).toList() : List.of();
  }

  private List<LeaseBound> supportBounds() {
    return covered
        ? members(State.SUPPORTING)
            .filter(RegionImage::isVoter)
            .map(voter -> view.bound(voter.getStoreId()))
            .toList()
        : List.of();
  }

  /** The other members whose stores are in that state. */
  private Stream<Peer> members(State state) {
    return image.region().getPeersList().stream()
        .filter(member ->
            member.getId() != replica.peerId() && view.state(member.getStoreId()) == state);
  }

  private boolean hasNewEpoch(LivenessView before) {
    for (Peer member : image.region().getPeersList()) {
      if (view.heldEpoch(member.getStoreId()) != before.heldEpoch(member.getStoreId())) {
        return true;
      }
    }
    return false;
  }
}
