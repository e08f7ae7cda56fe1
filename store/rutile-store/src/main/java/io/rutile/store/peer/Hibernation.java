package io.rutile.store.peer;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.RaftNode;
import io.rutile.store.peer.admin.ConfChanges;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.leadership.LeaseKeeper;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.peer.request.PeerRequests;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Lets an idle region hibernate: its peers stop Raft's ticks and heartbeats. Owned by: store loop.
 *
 * <p>An idle leader asks its followers to hibernate once they have the whole log. A follower that
 * agrees hibernates at once. The leader hibernates when all followers on live stores have agreed
 * and nothing has happened since. Any message, proposal or read index wakes a Raft node, and a
 * leader's next message wakes its followers, so a disagreement between peers costs only a few
 * messages. There are two ways to ask:
 *
 * <ul>
 *   <li>A leader whose lease is tied to store liveness (see {@link LeaseKeeper}) sets a flag on its
 *       heartbeats, which followers echo. The region then hibernates again after a single heartbeat
 *       broadcast: the one that announces a write's commit index, or the one that renews the lease.
 *   <li>After an election timeout without activity, any leader sends TiKV's {@code
 *       MsgHibernateRequest}.
 * </ul>
 *
 * <p>Hibernation is safe for leases. A follower withholds its vote until it has been awake for an
 * election timeout, or until store liveness has declared the leader's store failed, and the
 * leader's lease ends before either. A hibernated follower would not notice a dead leader by
 * itself, so {@link Failover} and {@link HibernationWatchdog} detect that.
 */
final class Hibernation {
  /**
   * A region that is read this often stays awake, so that its load is reported promptly and its
   * lease never lapses.
   */
  private static final long BUSY_READ_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final Replica replica;
  private final RaftNode node;
  private final LeaseKeeper lease;
  private final Leadership leadership;
  private final PeerRequests requests;
  private final ConfChanges confChanges;

  private long idleTicks;
  private long seenIndex;
  private long seenReads;
  private long seenReadsNanos;
  private boolean requestDue;

  /** The context of the leader's last heartbeats. */
  private ByteString roundContext = ByteString.EMPTY;

  /** The leader's last index when it requested hibernation, or 0 if it has not. */
  private long requestIndex;

  // The members that were asked and those that have agreed, as bit masks indexed by position in the
  // region. Consent carries over between heartbeat rounds; otherwise an overloaded follower would
  // always respond too late.
  private long requestedMask;
  private long agreedMask;
  private boolean hibernated;

  // The sender and log index of the request that this follower responds to at the end of the loop
  // iteration.
  private long requesterId;
  private long requesterIndex;

  Hibernation(
      Replica replica, Leadership leadership, PeerRequests requests, ConfChanges confChanges) {
    this.replica = replica;
    this.node = replica.node();
    this.lease = leadership.lease();
    this.leadership = leadership;
    this.requests = requests;
    this.confChanges = confChanges;
    this.seenReadsNanos = replica.host().iterationNanos();
  }

  /** Called before each Raft tick. */
  void tick() {
    boolean appended = node.lastIndex() != seenIndex;
    if (appended
        && !requests.hasReads()
        && lease.isUnanimous()
        && node.replication().replicatedIndex() == node.lastIndex()) {
      node.replication().postponeHeartbeat();
    }
    seenIndex = node.lastIndex();
    idleTicks = !appended && isIdle() && !requests.hasReads() ? idleTicks + 1 : 0;
    if (idleTicks >= replica.store().config().election().electionTicks()) {
      requestDue = true;
      replica.slot().markAwaited();
    }
  }

  private boolean isIdle() {
    return node.isLeader()
        && !lease.isSuspended()
        && node.lastIndex() == replica.appliedIndex()
        && replica.appliedTerm() == node.term()
        && node.leaderTransferee() == 0
        && replica.state() == PeerState.Normal
        && replica.store().config().election().hibernateRegions()
        && !leadership.drMode().isCatchingUp()
        && !replica.isRecovering()
        && !confChanges.isWaiting()
        && leadership.isMaxTsSynced()
        && !requests.hasQueuedWrites()
        && !replica.adminProposals().hasInFlight();
  }

  /** Whether an outgoing message carries the hibernate flag. */
  boolean shouldSetFlag(Message message) {
    if (message.getMsgType() != MessageType.MsgHeartbeat) {
      return message.getMsgType() == MessageType.MsgHeartbeatResponse && node.isQuiesced();
    }
    if (!message.getContext().equals(roundContext)) {
      beginRound(message.getContext());
    }
    return requestIndex == node.lastIndex();
  }

  private void beginRound(ByteString context) {
    roundContext = context;
    // Send no MsgHibernateRequest now: responses to these heartbeats would arrive after the
    // followers' consent.
    requestDue = false;
    boolean busy = lease.isCovered() && isReadOften();
    restartReadCount();
    idleTicks = busy ? 0 : idleTicks;
    if (!lease.isCovered() || busy || !tryRequestHibernation()) {
      requestIndex = 0;
    }
  }

  /**
   * Wakes a hibernated leader that is read often. Called periodically, because lease reads do not
   * wake a peer.
   */
  void wakeIfBusy() {
    if (node.isLeader() && lease.isCovered() && isReadOften()) {
      replica.wake();
    } else {
      restartReadCount();
    }
  }

  private boolean isReadOften() {
    long elapsed = replica.host().iterationNanos() - seenReadsNanos;
    return replica.handle().load().reads() - seenReads > elapsed / BUSY_READ_INTERVAL_NANOS;
  }

  private void restartReadCount() {
    seenReads = replica.handle().load().reads();
    seenReadsNanos = replica.host().iterationNanos();
  }

  /** Starts to wait for the followers' consent, if the region could hibernate now. */
  private boolean tryRequestHibernation() {
    if (!isIdle()) {
      return false;
    }
    List<Peer> members = replica.image().region().getPeersList();
    long needed = 0;
    for (int i = 0; i < members.size(); i++) {
      long id = members.get(i).getId();
      if (needsConsent(id)) {
        if (i >= Long.SIZE || !node.replication().isCaughtUp(id)) {
          return false;
        }
        needed |= 1L << i;
      }
    }
    agreedMask = hibernated || requestIndex != node.lastIndex() ? 0 : agreedMask & needed;
    hibernated = false;
    requestedMask = needed;
    requestIndex = node.lastIndex();
    return true;
  }

  /**
   * Whether the peer must agree to hibernation. Peers on stores that are down are exempt; the
   * leader wakes up when such a store returns.
   */
  private boolean needsConsent(long peerId) {
    return peerId != replica.peerId() && !lease.isDown(peerId);
  }

  /** Records that a follower is awake, because its heartbeat response lacks the hibernate flag. */
  void onAwake(long follower) {
    agreedMask &= ~bitOf(follower);
  }

  /** Called after the Raft node has stepped a message with the hibernate flag. */
  void onFlagged(Message message) {
    if (message.getTerm() != node.term()) {
      return;
    }
    if (message.getMsgType() == MessageType.MsgHeartbeat) {
      tryAgree(message.getFrom(), message.getCommit());
    } else {
      onResponse(message.getFrom(), message.getCommit());
    }
  }

  private boolean tryAgree(long leader, long index) {
    boolean agrees =
        !node.isLeader()
            && node.leaderId() == leader
            && node.lastIndex() == index
            && node.commitIndex() == index
            && replica.state() == PeerState.Normal
            && !replica.isDataMissing()
            && !replica.isRestoring()
            && !replica.isRecovering()
            && !requests.hasReads();
    if (agrees) {
      node.quiesce();
    }
    return agrees;
  }

  /** Handles a {@code MsgHibernateRequest} from the leader, whose log ends at {@code index}. */
  void onRequest(long leader, long index) {
    requesterId = leader;
    requesterIndex = index;
    replica.slot().markAwaited();
  }

  /** Records that a follower has hibernated, with a log that ends at {@code index}. */
  void onResponse(long follower, long index) {
    if (requestIndex != 0 && index == requestIndex) {
      agreedMask |= bitOf(follower);
      if (haveAllAgreed()) {
        replica.slot().markAwaited();
      }
    }
  }

  private long bitOf(long peerId) {
    List<Peer> members = replica.image().region().getPeersList();
    for (int i = 0; i < members.size(); i++) {
      if (members.get(i).getId() == peerId) {
        return 1L << i;
      }
    }
    return 0;
  }

  /** Called after the peer has sent everything else. */
  void afterDrive() {
    if (requestDue && tryRequestHibernation()) {
      idleTicks = 0;
      replica.messenger().otherPeers().stream()
          .filter(member -> needsConsent(member.getId()))
          .forEach(member -> send(member, ExtraMessageType.MsgHibernateRequest, requestIndex));
    }
    requestDue = false;
    Peer requester = requesterId == 0 ? null : replica.image().peer(requesterId);
    if (requester != null && tryAgree(requesterId, requesterIndex)) {
      send(requester, ExtraMessageType.MsgHibernateResponse, requesterIndex);
    }
    requesterId = 0;
    if (haveAllAgreed() && requestIndex == node.lastIndex() && isIdle() && !requests.hasReads()) {
      hibernated = true;
      idleTicks = 0;
      node.quiesce();
    }
  }

  private boolean haveAllAgreed() {
    return (agreedMask & requestedMask) == requestedMask;
  }

  private void send(Peer to, ExtraMessageType type, long index) {
    replica
        .messenger()
        .sendExtra(to, ExtraMessage.newBuilder().setType(type).setIndex(index).build());
  }
}
