package io.rutile.store.peer.leadership;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.tracker.ProgressState;
import io.rutile.store.disk.DiskActivity;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.settings.ElectionConfig;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's side of a leader transfer; {@link TransferTarget} is the follower's side. Owned by:
 * store loop.
 *
 * <p>A transfer blocks writes until it completes or times out. So the leader first offers
 * leadership to its possible successors, like TiKV's pre-transfer message. Except in {@link
 * #drain}, it transfers leadership only to a successor that accepts.
 *
 * <p>An offer is urgent when the leader's disk is stalled. It then needs acceptances from a
 * majority, because a successor needs a majority to be elected and to commit. When most disks are
 * stalled, the leader stays and keeps serving reads.
 *
 * <p>A leader with missing data waits neither for its admin commands nor for its in-memory locks,
 * since it will never apply them.
 */
public final class LeaderTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderTransfer.class);

  /** The retry interval for offers that the store initiates itself. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long DISK_FULL_RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * An offer of leadership.
   *
   * @param accepted the applied index of each peer that has accepted
   * @param declined the peers whose stores are stopping
   */
  private record Offer(
      List<Long> successors,
      long term,
      boolean urgent,
      long sentNanos,
      Map<Long, Long> accepted,
      Set<Long> declined) {}

  private final Replica replica;
  private final PeerDisks disks;
  private @Nullable Offer offer;
  private boolean offeredForSpace;
  private long offeredForSpaceNanos;

  LeaderTransfer(Replica replica, PeerDisks disks) {
    this.replica = replica;
    this.disks = disks;
  }

  /** Transfers leadership to the first of the named peers that accepts. */
  public void onTransferLeader(TransferLeader step) {
    List<Peer> targets = step.getPeersCount() > 0 ? step.getPeersList() : List.of(step.getPeer());
    if (replica.store().health().isStopping()) {
      return; // The drain transfers every leader, at its own pace.
    }
    if (replica.store().regionChangeGate().isSuspended()) {
      logRejected("a volume snapshot backup is in progress");
      return;
    }
    if (!offerTo(
        progress ->
            isReady(progress) && targets.stream().anyMatch(peer -> peer.getId() == progress.id()),
        false)) {
      logRejected("no target peer is up to date and has enough disk space");
    }
  }

  private void logRejected(String reason) {
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .log("leader transfer rejected: " + reason);
  }

  /** Offers the region to the voters that have disk space, so that it can take writes again. */
  public void onDiskFull() {
    long now = replica.host().iterationNanos();
    if (offeredForSpace && now - offeredForSpaceNanos < DISK_FULL_RETRY_NANOS) {
      return;
    }
    offeredForSpace = true;
    offeredForSpaceNanos = now;
    List<Peer> targets = disks.votersWithSpace();
    if (!targets.isEmpty()) {
      onTransferLeader(TransferLeader.newBuilder().addAllPeers(targets).build());
    }
  }

  /** Offers the region to other voters, since the store or this replica is unfit to lead. */
  public void evacuate() {
    boolean urgent = replica.store().health().condition().isDiskStalled();
    Offer pending = pendingOffer();
    if (replica.node().leaderTransferee() != 0
        || (pending != null && pending.urgent() == urgent && age(pending) < RETRY_NANOS)) {
      return;
    }
    if (urgent) {
      // All peers qualify, since even a peer that needs a snapshot can vote.
      offerTo(_ -> true, true);
    } else if (!replica.store().regionChangeGate().isSuspended()) {
      offerTo(this::isReady, false);
    }
  }

  /**
   * Moves leadership away at any cost, as before a shutdown. If no follower accepts the offer,
   * leadership goes to the most up-to-date follower anyway, which is better than an election.
   * Returns false if no other voter is replicating, other than those that have declined. A voter
   * that merely lags is given time to catch up.
   */
  public boolean drain() {
    Offer pending = pendingOffer();
    Set<Long> declined = pending == null ? Set.of() : pending.declined();
    Optional<PeerProgress> mostUpToDate =
        mostUpToDate(progress ->
            progress.state() == ProgressState.REPLICATE && !declined.contains(progress.id()));
    if (pending == null) {
      offerTo(this::isReady, false);
    } else if (age(pending) >= RETRY_NANOS) {
      mostUpToDate.ifPresent(successor -> transferWithLocks(successor.id()));
    }
    return mostUpToDate.isPresent();
  }

  /** Offers leadership to the successors that qualify. Returns false if there are none. */
  private boolean offerTo(Predicate<PeerProgress> qualifies, boolean urgent) {
    List<Long> successors = successors().stream().filter(qualifies).map(PeerProgress::id).toList();
    if (successors.isEmpty()) {
      return false;
    }
    boolean lastResort =
        pendingOffer() != null && replica.store().quarantine().isProvenCorrupt(replica.image());
    long priority = lastResort ? TransferTarget.CORRUPT : 0;
    long term = replica.node().term();
    offer =
        new Offer(
            successors,
            term,
            urgent,
            replica.host().iterationNanos(),
            new HashMap<>(),
            new HashSet<>());
    for (long successor : successors) {
      replica
          .messenger()
          .send(
              Message.newBuilder()
                  .setMsgType(MessageType.MsgTransferLeader)
                  .setFrom(replica.peerId())
                  .setTo(successor)
                  .setLogTerm(term)
                  .setPriority(urgent ? TransferTarget.URGENT : priority)
                  .build());
    }
    return true;
  }

  /** Handles a follower's acceptance, refusal or request of leadership. */
  void onResponse(Message response) {
    Offer pending = pendingOffer();
    if (pending != null && response.getReject()) {
      pending.declined().add(response.getFrom());
      return;
    }
    if (response.getPriority() == TransferTarget.REQUEST) {
      if (pending == null) {
        onTransferLeader(
            TransferLeader.newBuilder()
                .setPeer(Peer.newBuilder().setId(response.getFrom()))
                .build());
      }
      return;
    }
    if (pending == null
        || response.getLogTerm() != pending.term()
        || !pending.successors().contains(response.getFrom())) {
      return;
    }
    pending.accepted().put(response.getFrom(), response.getIndex());
    Predicate<PeerProgress> accepted = progress -> pending.accepted().containsKey(progress.id());
    if (!pending.urgent()) {
      mostUpToDate(accepted.and(this::isReady)).ifPresent(ready -> transferWithLocks(ready.id()));
    } else if (canServeAfterTransfer(pending.accepted().keySet())) {
      mostUpToDate(accepted.and(progress -> !needsSnapshot(progress))).ifPresent(this::transferTo);
    }
  }

  /**
   * Whether a majority could serve after the transfer. This peer counts if only its data disk is
   * stalled, since it can then still vote and acknowledge.
   */
  private boolean canServeAfterTransfer(Set<Long> accepted) {
    StoreHealth health = replica.store().health();
    boolean isLogDiskResponsive = health.disk().pendingNanos(DiskActivity.Io.LOG) < RETRY_NANOS;
    return health.condition().isDiskStalled()
        && replica
            .image()
            .isMajority(member ->
                member.getId() == replica.peerId()
                    ? isLogDiskResponsive
                    : accepted.contains(member.getId()));
  }

  /** Transfers to a successor that is ready, after the in-memory locks are replicated. */
  void transferWithLocks(long successorId) {
    Optional<PeerProgress> successor =
        mostUpToDate(progress -> progress.id() == successorId && isReady(progress));
    if (successor.isPresent()
        && (replica.isDataMissing()
            || !LockReplication.deferUntilReplicated(
                replica, new PeerCommand.LocksReplicated(replica.regionId(), successorId)))) {
      transferTo(successor.get());
    }
  }

  private void transferTo(PeerProgress successor) {
    offer = null;
    replica.node().transferLeader(successor.id());
    replica.store().metrics().loops().recordProposal("transfer_leader");
    replica.markDirty();
  }

  /** The last offer, unless its term or an election timeout has ended. */
  private @Nullable Offer pendingOffer() {
    Offer last = offer;
    ElectionConfig election = replica.store().config().election();
    long validNanos = election.baseTick().toNanos() * election.electionTicks();
    return last != null && last.term() == replica.node().term() && age(last) < validNanos
        ? last
        : null;
  }

  private long age(Offer sent) {
    return replica.host().iterationNanos() - sent.sentNanos();
  }

  private Optional<PeerProgress> mostUpToDate(Predicate<PeerProgress> qualifies) {
    return successors().stream()
        .filter(qualifies)
        .max(Comparator.comparingLong(PeerProgress::match));
  }

  /** The other voters whose disks are not full. Empty unless this peer leads. */
  private List<PeerProgress> successors() {
    return replica.node().status().progress().stream()
        .filter(progress -> {
          Peer member = replica.image().peer(progress.id());
          return member != null
              && progress.id() != replica.peerId()
              && !progress.learner()
              && disks.mayLead(member);
        })
        .toList();
  }

  /**
   * Whether the peer needs a snapshot. The SNAPSHOT progress state is not enough to tell: it is
   * entered only once the snapshot is built, which may take long or fail.
   */
  private boolean needsSnapshot(PeerProgress successor) {
    // Appends in flight may be lost. While probing, as after an election, nothing has matched yet.
    long needed =
        successor.state() == ProgressState.REPLICATE
            ? successor.match() + 1
            : probedIndex(successor);
    return successor.state() == ProgressState.SNAPSHOT || needed < replica.storage().firstIndex();
  }

  /**
   * Estimates the next index that a probed peer needs. A new leader probes at the end of its own
   * log, so the applied index in the peer's acceptance is a better estimate.
   */
  private long probedIndex(PeerProgress successor) {
    Offer pending = pendingOffer();
    Long applied = pending == null ? null : pending.accepted().get(successor.id());
    return applied == null ? successor.next() : Math.max(applied, successor.match()) + 1;
  }

  private boolean isReady(PeerProgress successor) {
    long maxLag = replica.store().config().peers().leaderTransferMaxLogLag();
    return !needsSnapshot(successor)
        && replica.node().lastIndex() - successor.match() <= maxLag
        && replica.state() != PeerState.Merging
        && !replica.isRecovering()
        && (replica.isDataMissing() || !replica.adminProposals().isEpochChanging());
  }
}
