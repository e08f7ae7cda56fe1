package io.rutile.store.peer.repair;

import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.peer.admin.MergeSource;
import io.rutile.store.peer.admin.RegionLookup;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.RegionSpread;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a stale peer: one that was removed, or whose region was merged away, while it was out of
 * contact. Owned by: store loop.
 *
 * <p>A peer that has had no leader for a check interval asks the other members whether it is still
 * a member; a learner asks sooner. It also asks PD after {@code max-leader-missing-duration}, or as
 * soon as it blocks another region's election. It destroys itself if it is no longer a member. A
 * leader that sends no messages counts as missing, because a learner never campaigns and would
 * otherwise wait for that leader forever.
 *
 * <p>If PD does not know the region, and all its keys belong to regions with later versions, the
 * region was merged. A live region would still own some of those keys.
 */
final class StalePeerCheck {
  private static final Logger LOG = LoggerFactory.getLogger(StalePeerCheck.class);

  /** After this long, a silent leader counts as missing. */
  private static final int SILENT_ELECTION_TIMEOUTS = 3;

  private final Replica replica;
  private final MergeSource merge;
  private final long maxSilentTicks;
  private long missingTicks;
  private long silentTicks;

  /** The sender of the last append or heartbeat since the previous tick, or 0. */
  private long heardLeader;

  StalePeerCheck(Replica replica, MergeSource merge) {
    this.merge = merge;
    this.replica = replica;
    this.maxSilentTicks =
        (long) SILENT_ELECTION_TIMEOUTS * replica.store().config().election().electionTicks();
  }

  void onLeaderMessage(long leader) {
    heardLeader = leader;
  }

  void tick() {
    boolean heard = heardLeader == replica.node().leaderId();
    heardLeader = 0;
    silentTicks = heard || replica.node().isLeader() ? 0 : silentTicks + 1;
    if (replica.node().leaderId() != 0 && silentTicks < maxSilentTicks) {
      missingTicks = 0;
      return;
    }
    missingTicks++;
    RaftstoreConfig.Peers config = replica.store().config().peers();
    if (missingTicks % replica.ticksOf(config.staleCheck()) != 0) {
      if (isLearnerDue()) {
        RegionLookup.askMembers(replica);
      }
      return;
    }
    RegionLookup.askMembers(replica);
    if (missingTicks >= replica.ticksOf(config.maxLeaderMissing())) {
      LOG.atWarn()
          .addKeyValue("region_id", replica.regionId())
          .addKeyValue("peer_id", replica.peerId())
          .log(
              "leader missing longer than max-leader-missing-duration, asking PD whether this peer"
                  + " is stale");
      RegionLookup.askPd(replica);
    }
  }

  /**
   * Whether a learner should ask the other members now. A removed voter finds out when it
   * campaigns. A learner never campaigns, so it asks after one to two election timeouts, depending
   * on its region, and then with exponential backoff.
   */
  private boolean isLearnerDue() {
    int timeout = replica.store().config().election().electionTicks();
    int initialDelay = timeout + RegionSpread.indexOf(replica.regionId(), timeout);
    return missingTicks % initialDelay == 0
        && Long.bitCount(missingTicks / initialDelay) == 1
        && replica.image().initialized()
        && replica.image().self().getRole() == PeerRole.Learner;
  }

  /**
   * Called when this peer's range blocks a split region's vote. If this peer has a leader, it will
   * soon apply the split. Otherwise it may have been removed.
   */
  void onBlocksVote() {
    if (missingTicks > 0) {
      RegionLookup.askAll(replica);
    }
  }

  void onRequest(RaftMessage request) {
    if (replica.image().initialized()) {
      replica
          .messenger()
          .sendExtra(
              request.getFromPeer(),
              ExtraMessage.newBuilder()
                  .setType(ExtraMessageType.MsgCheckStalePeerResponse)
                  .addAllCheckPeers(replica.image().region().getPeersList())
                  .build());
    }
  }

  /** Destroys this peer if a newer configuration does not include it. */
  void onResponse(RaftMessage response) {
    boolean newer =
        response.getRegionEpoch().getConfVer() > replica.image().confVer()
            && !Epochs.isStale(response.getRegionEpoch(), replica.image().epoch());
    boolean member =
        response.getExtraMsg().getCheckPeersList().stream()
            .anyMatch(other -> other.getId() == replica.peerId());
    if (newer && !member) {
      replica.slot().destroy();
    }
  }

  /** Handles PD's response: the region itself or, if it is gone, the regions that own its keys. */
  void onLookedUp(List<Region> found) {
    if (found.isEmpty() || replica.isFrozen()) {
      return;
    }
    RegionImage image = replica.image();
    // Right after a split, PD can miss the region by its ID and then find it by its keys.
    Region region =
        found.stream().filter(candidate -> candidate.getId() == image.id()).findAny().orElse(null);
    if (region == null) {
      onSuccessors(found);
      return;
    }
    boolean member =
        region.getPeersList().stream().anyMatch(other -> other.getId() == replica.peerId());
    if (missingTicks > 0 && !member && region.getRegionEpoch().getConfVer() > image.confVer()) {
      LOG.atInfo()
          .addKeyValue("region_id", replica.regionId())
          .addKeyValue("peer_id", replica.peerId())
          .log("peer is no longer a member of the region, destroying stale peer");
      replica.slot().destroy();
    }
  }

  /** Handles a region that PD no longer knows, and whose keys belong to others. */
  private void onSuccessors(List<Region> successors) {
    RegionImage image = replica.image();
    StoreContext store = replica.store();
    Region target = successors.getFirst();
    boolean hasLocalPeer = false;
    for (Region successor : successors) {
      if (successor.getRegionEpoch().getVersion() <= image.version()) {
        return; // PD may learn of one half of a split before the other.
      }
      hasLocalPeer |=
          successor.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == store.storeId())
              || store.directory().handle(successor.getId()) != null;
      if (merge.isBehind(successor)) {
        target = successor; // Its local peer may still have to merge this region.
      }
    }
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("target_region_id", target.getId())
        .log("peer is stale, its region has been merged");
    if (hasLocalPeer) {
      merge.onMergedElsewhere(target);
    } else {
      replica.slot().destroy(); // No peer on this store will take over the data.
    }
  }
}
