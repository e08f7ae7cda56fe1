package io.rutile.store.peer.leadership;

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
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the leader's lease, and ties it to store liveness. Owned by: store loop.
 *
 * <p>A leader is <em>covered</em> when all stores of its region use the store liveness protocol and
 * a quorum of them supports its store. Then its lease is bounded by that support and extended only
 * by supporters, its messages are stamped with the epoch of the recipient's support, and it steps
 * down when the quorum is gone. A leader that is not covered relies on Raft's timers alone.
 *
 * <p>Any liveness change among the region's stores invalidates the lease and increments the
 * revision in the stamps. So a lease depends only on messages with the current stamps, and a
 * follower can distinguish those from older messages.
 */
public final class LeaseKeeper {
  private final Replica replica;
  private LeaderLease lease;
  private boolean leading;
  private long term;
  private LivenessView view;
  private RegionImage image;
  private boolean covered;
  private long revision;

  /** Members whose stores are down; empty unless covered. */
  private List<Long> down = List.of();

  /** The support deadlines of the other members' stores; empty unless covered. */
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

  /** Whether every member's store supports this leader, so that any commit extends its lease. */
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
    covered = allStoresTakePart() && hasQuorum();
    down = downMembers();
    bounds = supportBounds();
    if (covered) {
      bind(replica.host().iterationNanos());
    }
  }

  void end() {
    leading = false;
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

  /**
   * Extends the lease by the confirmed heartbeat rounds, or revokes it during a leader transfer.
   */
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
    List<Long> wasDown = down;
    List<LeaseBound> oldBounds = bounds;
    boolean membersChanged = image.confVer() != replica.image().confVer();
    view = current;
    image = replica.image();
    if (wasCovered && !hasQuorum() && !hasMember(State.LEGACY)) {
      node.elections().stepDown();
      return;
    }
    covered = allStoresTakePart() && hasQuorum();
    down = downMembers();
    bounds = supportBounds();
    if (covered != wasCovered
        || !bounds.equals(oldBounds)
        || !down.equals(wasDown)
        || (covered && membersChanged)) {
      // Messages of this loop iteration may have left with the old stamps.
      bind(replica.host().iterationNanos() + 1);
    }
    if (covered != wasCovered || (covered && hasNewEpoch(before))) {
      node.ping(); // Followers need the new stamps, and a returning follower has to catch up.
    }
    Peer transferee = image.peer(node.leaderTransferee());
    if (covered && transferee != null && !view.canVote(transferee.getStoreId())) {
      node.abortTransfer();
    }
  }

  private void bind(long fromNanos) {
    revision++;
    lease.restOn(bounds, down, fromNanos);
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

  private boolean allStoresTakePart() {
    return !replica.node().elections().isOnlyVoter()
        && !hasMember(State.LEGACY)
        && !hasMember(State.PENDING);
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

  private boolean hasMember(State state) {
    return !members(state).isEmpty();
  }

  private List<Long> downMembers() {
    return covered ? List.copyOf(members(State.DOWN)) : List.of();
  }

  private List<LeaseBound> supportBounds() {
    List<LeaseBound> found = new ArrayList<>();
    for (Peer member : image.region().getPeersList()) {
      if (covered && supports(member)) {
        found.add(view.bound(member.getStoreId()));
      }
    }
    return List.copyOf(found);
  }

  private List<Long> members(State state) {
    List<Long> found = new ArrayList<>();
    for (Peer member : image.region().getPeersList()) {
      if (member.getId() != replica.peerId() && view.state(member.getStoreId()) == state) {
        found.add(member.getId());
      }
    }
    return found;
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
