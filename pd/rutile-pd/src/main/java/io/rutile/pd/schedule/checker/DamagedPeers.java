package io.rutile.pd.schedule.checker;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Removes the peers that stores report as corrupt; the replica checkers then add new ones. Removal
 * comes first, so that the store itself can take the new peer when there is no spare.
 *
 * <p>A peer is removed only while a majority of the region's voters is sound without it: connected,
 * caught up and not reported as corrupt. Otherwise it may hold the only readable copy of some keys.
 *
 * <p>Used for one store heartbeat, by the cluster loop.
 */
public final class DamagedPeers {
  private final Planning planning;
  private final Map<Long, Set<Long>> damagedByStore = new HashMap<>();

  public DamagedPeers(Planning planning) {
    this.planning = planning;
  }

  /** The operator that removes the region's peer on that store; null if it has to stay for now. */
  public @Nullable Operator removal(long regionId, long storeId) {
    RegionInfo region = planning.image().regions().region(regionId);
    if (region == null
        || region.leader() == null
        || region.peerOnStore(storeId) == null
        || isBusy(regionId)
        || !hasSoundMajority(region, storeId)) {
      return null;
    }
    return planning
        .plan("remove-damaged-peer", OperatorKind.ADMIN, region)
        .remove(storeId)
        .mayLead(store -> !isDamaged(regionId, store))
        .build();
  }

  /**
   * The schedulers' operators give way. One may be waiting for the corrupt peer, which neither
   * takes the leadership nor catches up.
   */
  private boolean isBusy(long regionId) {
    Operator running = planning.operators().operator(regionId);
    return running != null && running.kind() == OperatorKind.ADMIN;
  }

  private boolean hasSoundMajority(RegionInfo region, long without) {
    int voters = 0;
    int sound = 0;
    for (Peer peer : region.peers()) {
      if (peer.getRole() == PeerRole.Voter) {
        voters++;
        sound += peer.getStoreId() != without && isSound(region, peer) ? 1 : 0;
      } else if (peer.getRole() != PeerRole.Learner) {
        return false; // a joint configuration
      }
    }
    return sound > voters / 2;
  }

  private boolean isSound(RegionInfo region, Peer peer) {
    StoreInfo store = planning.image().store(peer.getStoreId());
    return store != null
        && store.hasReported()
        && !store.isDisconnected(planning.image().nowNanos())
        && !region.isDown(peer.getId())
        && !region.isPending(peer.getId())
        && !isDamaged(region.id(), store.id());
  }

  private boolean isDamaged(long regionId, long storeId) {
    StoreInfo store = planning.image().store(storeId);
    return store != null
        && damagedByStore
            .computeIfAbsent(storeId, _ -> Set.copyOf(store.stats().getDamagedRegionsIdList()))
            .contains(regionId);
  }
}
