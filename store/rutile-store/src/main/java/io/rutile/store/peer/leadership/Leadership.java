package io.rutile.store.peer.leadership;

import io.rutile.base.error.Async;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.log.PeerLog;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionImage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A peer's leadership component: tracks the Raft node's role, and publishes it to readers, region
 * observers and PD. Owned by: store loop.
 *
 * <p>A leader first raises max_ts to a fresh timestamp from PD when it is elected, and again when
 * it has merged another region. Otherwise a transaction could commit below the timestamp of a read
 * that another store served.
 */
public final class Leadership {
  private static final Logger LOG = LoggerFactory.getLogger(Leadership.class);

  private final Replica replica;
  private final RaftNode node;
  private final LeaseKeeper lease;
  private final RegionHeartbeat heartbeat;
  private final DrCommitMode drMode;
  private final PeerDisks disks;
  private final LeaderTransfer transfer;
  private final TransferTarget transferTarget;
  private final Failover failover;
  private final HibernationWatchdog watchdog;

  /** Cleared by the thread on which a timestamp request fails, so that the next tick retries. */
  private final AtomicBoolean maxTsRequested = new AtomicBoolean();

  /** Distinguishes the current timestamp request from earlier ones. */
  private long maxTsRound;

  private boolean maxTsSynced;
  private long publishedLeader;
  private boolean publishedRangeChanging;

  public Leadership(PeerLog log, boolean mayBeBoundByLease) {
    this.replica = log.replica();
    this.node = replica.node();
    this.lease = new LeaseKeeper(replica);
    this.heartbeat = new RegionHeartbeat(replica, lease);
    this.drMode = new DrCommitMode(replica, heartbeat);
    this.disks = new PeerDisks(replica);
    this.transfer = new LeaderTransfer(replica, disks);
    this.transferTarget = new TransferTarget(replica, log);
    this.failover = new Failover(replica, lease, mayBeBoundByLease);
    this.watchdog = new HibernationWatchdog(replica, failover);
  }

  public LeaseKeeper lease() {
    return lease;
  }

  public RegionHeartbeat heartbeat() {
    return heartbeat;
  }

  public DrCommitMode drMode() {
    return drMode;
  }

  public PeerDisks disks() {
    return disks;
  }

  public LeaderTransfer transfer() {
    return transfer;
  }

  public Failover failover() {
    return failover;
  }

  public HibernationWatchdog watchdog() {
    return watchdog;
  }

  /** Whether the peer acts as leader. Follows the Raft node's role at the next Ready. */
  public boolean isLeading() {
    return lease.isLeading();
  }

  public void handle(PeerCommand.ForLeadership command) {
    switch (command) {
      case PeerCommand.MaxTsSynced synced -> {
        maxTsSynced |= isLeading() && synced.round() == maxTsRound;
        publishView();
      }
      case PeerCommand.RequestLeadership _ -> transferTarget.request();
      case PeerCommand.DataProbed _ -> transferTarget.onDataProbed();
      case PeerCommand.LocksReplicated locks -> transfer.transferWithLocks(locks.successorId());
      case PeerCommand.DrainLeader drain -> {
        if (lease.isSuspended() || !transfer.drain()) {
          drain.onNoTarget().run();
        }
      }
    }
  }

  /**
   * Handles {@code MsgTransferLeader}, which is an offer of leadership if this peer is a follower,
   * and a follower's response or request if this peer is the leader.
   */
  public void onTransferMessage(Message message) {
    if (isLeading()) {
      transfer.onResponse(message);
    } else {
      transferTarget.onOffer(message);
    }
  }

  /**
   * Handles an applied TransferLeader command, with which a TiKV leader offers leadership through
   * the log.
   */
  public void onOfferApplied(AdminOutcome.TransferLeaderApplied offered) {
    transferTarget.onLocksApplied(offered);
  }

  /** Handles a client request sent to this follower, a hint that the leader may have failed. */
  public void onMisdirectedRequest() {
    failover.onMisdirectedRequest();
    watchdog.onMisdirectedRequest();
  }

  /** Whether the Raft node leads in a term that the peer has not started acting in. */
  public boolean isNewlyElected() {
    return node.isLeader() && !(isLeading() && lease.term() == node.term());
  }

  /** Whether the peer acts as leader of a term that its Raft node no longer leads. */
  public boolean isDeposed() {
    return isLeading() && (!node.isLeader() || node.term() != lease.term());
  }

  public void becomeLeader() {
    lease.begin();
    log("became leader");
    resyncMaxTs();
    notifyObservers();
    heartbeat.begin();
  }

  /** Revokes the lease. The caller fails the pending requests, and then notifies the observers. */
  public void becomeFollower() {
    resign();
    log("became follower");
    drMode.onStepDown();
  }

  /** Revokes the lease and stops acting as leader, without telling any other component. */
  public void resign() {
    lease.end();
    maxTsSynced = false;
  }

  public void notifyObservers() {
    for (RegionObserver observer : replica.store().observers()) {
      observer.onRoleChange(replica.image().region(), node.term(), isLeading());
    }
  }

  public void notifySuspended() {
    for (RegionObserver observer : replica.store().observers()) {
      observer.onLeaderSuspended(replica.image().region());
    }
  }

  private void log(String event) {
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("peer_id", replica.peerId())
        .addKeyValue("term", node.term())
        .log(event);
  }

  public boolean isMaxTsSynced() {
    return maxTsSynced;
  }

  /** Marks a leader's max_ts as unsynced until it is raised to a newly requested timestamp. */
  public void resyncMaxTs() {
    if (isLeading()) {
      maxTsSynced = false;
      maxTsRound++;
      requestMaxTs();
    }
  }

  public void retryMaxTs() {
    if (isLeading() && !maxTsSynced && !maxTsRequested.get()) {
      requestMaxTs();
    }
  }

  private void requestMaxTs() {
    long regionId = replica.regionId();
    long round = maxTsRound;
    maxTsRequested.set(true);
    Async.whenComplete(
        replica.store().pd().tso(),
        (timestamp, failure) -> {
          if (timestamp != null) {
            replica.store().hooks().raiseMaxTs(timestamp);
            replica.host().post(regionId, new PeerCommand.MaxTsSynced(regionId, round));
          } else {
            maxTsRequested.set(false);
          }
        });
  }

  /** Publishes the {@link ReadView} for local reads, unless a snapshot is replacing the data. */
  public void publishView() {
    publishedLeader = node.leaderId();
    publishedRangeChanging = isRangeChanging();
    RegionImage image = replica.image();
    if (image.initialized() && !replica.isInstalling()) {
      replica
          .handle()
          .publish(
              new ReadView(
                  image,
                  isLeading(),
                  publishedRangeChanging,
                  node.term(),
                  publishedLeader,
                  replica.appliedTerm(),
                  maxTsSynced,
                  image.region().getIsInFlashback() ? image.region().getFlashbackStartTs() : 0,
                  lease.lease(),
                  replica.safeTs(),
                  replica.handle()::isApplyPaused));
    }
  }

  public boolean viewHasOldLeader() {
    return publishedLeader != node.leaderId();
  }

  /** Whether a split or merge has started or ended since the view was published. */
  public boolean viewHasOldRange() {
    return publishedRangeChanging != isRangeChanging();
  }

  private boolean isRangeChanging() {
    return replica.state() == PeerState.Merging || replica.adminProposals().isVersionChanging();
  }
}
