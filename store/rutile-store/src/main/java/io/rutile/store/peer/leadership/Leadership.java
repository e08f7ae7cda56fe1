package io.rutile.store.peer.leadership;

import io.rutile.base.error.Async;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.log.ReadyHandler;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionImage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leadership part of a peer: follows the Raft node's role, and publishes it to readers, region
 * observers and PD. Owned by: store loop.
 *
 * <p>A new leader, and one that has absorbed another region, first raises max_ts to a fresh
 * timestamp from PD. Otherwise a transaction could commit below a read that another store served.
 */
public final class Leadership {
  private static final Logger LOG = LoggerFactory.getLogger(Leadership.class);

  private final Replica replica;
  private final RaftNode node;
  private final LeaderSupport lease;
  private final RegionReports reports;
  private final GroupCommit groupCommit;
  private final PeerDisks disks;
  private final LeaderHandover handover;
  private final LeaderOffers offers;
  private final Failover failover;
  private final LifeCheck lifeCheck;

  /** Cleared by the thread on which a timestamp request fails, so that the next tick retries. */
  private final AtomicBoolean maxTsRequested = new AtomicBoolean();

  /** Tells the current timestamp request from earlier ones. */
  private long maxTsRound;

  private boolean maxTsSynced;
  private long publishedLeader;
  private boolean publishedRangeChanging;

  public Leadership(ReadyHandler log, boolean mayOweLease) {
    this.replica = log.replica();
    this.node = replica.node();
    this.lease = new LeaderSupport(replica);
    this.reports = new RegionReports(replica, lease);
    this.groupCommit = new GroupCommit(replica, reports);
    this.disks = new PeerDisks(replica);
    this.handover = new LeaderHandover(replica, disks);
    this.offers = new LeaderOffers(replica, log);
    this.failover = new Failover(replica, lease, mayOweLease);
    this.lifeCheck = new LifeCheck(replica, failover);
  }

  public LeaderSupport lease() {
    return lease;
  }

  public RegionReports reports() {
    return reports;
  }

  public GroupCommit groupCommit() {
    return groupCommit;
  }

  public PeerDisks disks() {
    return disks;
  }

  public LeaderHandover handover() {
    return handover;
  }

  public Failover failover() {
    return failover;
  }

  public LifeCheck lifeCheck() {
    return lifeCheck;
  }

  /** Whether the peer acts as leader. Follows the Raft node's role at the next Ready. */
  public boolean leading() {
    return lease.leading();
  }

  public void on(PeerCommand.ForLeadership command) {
    switch (command) {
      case PeerCommand.MaxTsSynced synced -> {
        maxTsSynced |= leading() && synced.round() == maxTsRound;
        publishView();
      }
      case PeerCommand.RequestLeadership _ -> offers.request();
      case PeerCommand.DataProbed _ -> offers.onDataProbed();
      case PeerCommand.LocksReplicated locks -> handover.transferWithLocks(locks.successorId());
      case PeerCommand.HandOver order -> {
        if (!handover.leave()) {
          order.nobody().run();
        }
      }
    }
  }

  /** Handles {@code MsgTransferLeader}: an offer on a follower, and an acceptance on the leader. */
  public void onTransferMessage(Message message) {
    if (leading()) {
      handover.onAccepted(message);
    } else {
      offers.onOffer(message);
    }
  }

  /** Handles an offer of leadership that came through the log, as a TiKV leader's does. */
  public void onOfferApplied(AdminOutcome.LeadershipOffered offered) {
    offers.onLocksApplied(offered);
  }

  /** Reacts to a client that takes this follower for the leader, which may have failed. */
  public void onTakenForLeader() {
    failover.onTakenForLeader();
    lifeCheck.onTakenForLeader();
  }

  /** Whether the Raft node leads in a term that the peer has not started acting in. */
  public boolean isNewlyElected() {
    return node.isLeader() && !(leading() && lease.term() == node.term());
  }

  /** Whether the peer acts as leader of a term that its Raft node no longer leads. */
  public boolean isDeposed() {
    return leading() && (!node.isLeader() || node.term() != lease.term());
  }

  public void becomeLeader() {
    lease.begin();
    log("became leader");
    resyncMaxTs();
    notifyObservers();
    reports.begin();
  }

  /** Revokes the lease. The caller fails the pending requests, and then notifies the observers. */
  public void becomeFollower() {
    resign();
    log("became follower");
    groupCommit.onStepDown();
  }

  /** Revokes the lease and stops acting as leader, without telling any other component. */
  public void resign() {
    lease.end();
    maxTsSynced = false;
  }

  public void notifyObservers() {
    for (RegionObserver observer : replica.store().observers()) {
      observer.onRoleChange(replica.image().region(), node.term(), leading());
    }
  }

  private void log(String event) {
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("peer_id", replica.peerId())
        .addKeyValue("term", node.term())
        .log(event);
  }

  public boolean maxTsSynced() {
    return maxTsSynced;
  }

  /** Makes a leader distrust max_ts until it has been raised to a timestamp requested now. */
  public void resyncMaxTs() {
    if (leading()) {
      maxTsSynced = false;
      maxTsRound++;
      requestMaxTs();
    }
  }

  public void retryMaxTs() {
    if (leading() && !maxTsSynced && !maxTsRequested.get()) {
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

  /** Publishes the view for local reads, unless a snapshot is replacing the region's data. */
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
                  leading(),
                  publishedRangeChanging,
                  node.term(),
                  publishedLeader,
                  replica.appliedTerm(),
                  maxTsSynced,
                  image.region().getIsInFlashback() ? image.region().getFlashbackStartTs() : 0,
                  lease.lease(),
                  replica.safeTs()));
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
    return replica.state() == PeerState.Merging || replica.adminQueue().versionChanging();
  }
}
