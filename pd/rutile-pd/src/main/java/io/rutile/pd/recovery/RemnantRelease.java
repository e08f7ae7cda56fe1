package io.rutile.pd.recovery;

import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ReleasedRemnants;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides which remnants (the data of removed peers) a store may delete. Every key of the remnant
 * must belong to a region that is at least as new and has a live majority on other stores. A voter
 * counts toward that majority if it is not pending and its store has sent a heartbeat since the
 * remnant was created, and at least one such voter must not be corrupt. PD's region map alone is
 * not enough, since it still lists the peers of lost stores.
 *
 * <p>The region map also still lists a region whose peers an unsafe recovery has stopped. Those
 * peers' stores are alive, so each would count the others as a live majority. Therefore a store
 * keeps its data while the region map lists it as a voter that is not pending.
 */
final class RemnantRelease {
  private final ClusterImage image;
  private final long storeId;
  private final long nowNanos;
  private final long ageNanos;

  private RemnantRelease(ClusterImage image, StoreHeartbeatRequest request, long nowNanos) {
    this.image = image;
    this.storeId = request.getStats().getStoreId();
    this.nowNanos = nowNanos;
    this.ageNanos = TimeUnit.MILLISECONDS.toNanos(request.getRemnantsAgeMs());
  }

  static ReleasedRemnants of(ClusterImage image, StoreHeartbeatRequest request, long nowNanos) {
    RemnantRelease release = new RemnantRelease(image, request, nowNanos);
    ReleasedRemnants.Builder released = ReleasedRemnants.newBuilder();
    Set<Integer> quarantined = Set.copyOf(request.getQuarantinedRemnantsList());
    for (int i = 0; i < request.getRemnantsCount(); i++) {
      if (release.isReplicatedElsewhere(
          request.getRemnants(i).getRegion(), quarantined.contains(i))) {
        released.addIndexes(i);
      }
    }
    return released.build();
  }

  private boolean isReplicatedElsewhere(Region remnant, boolean quarantined) {
    KeyRange range = KeyRanges.of(remnant);
    RegionTree tree = image.regions().tree();
    return tree.firstHole(range.start(), range.end()) == null
        && tree.overlaps(range.start(), range.end()).stream()
            .allMatch(region ->
                region.isReported()
                    && region.epoch().getVersion() >= remnant.getRegionEpoch().getVersion()
                    && !hasNonPendingVoterHere(region)
                    && (quarantined || !isAwaitingSecondReplica(region, remnant))
                    && hasLiveMajority(region));
  }

  /**
   * Whether a recovered region still has only one voter. Only its first snapshot proves that all
   * its data can be read, so the remnant is kept until then. A remnant that is quarantined for
   * corruption is exempt, because it may be blocking that snapshot; in that case {@link
   * CopySelector} has verified the data instead.
   */
  private boolean isAwaitingSecondReplica(RegionInfo region, Region remnant) {
    return region.epoch().getVersion()
            >= remnant.getRegionEpoch().getVersion() + RangeRecovery.VERSION_MARGIN
        && region.voters().size() == 1
        && image.config().replication().maxReplicas() > 1;
  }

  private boolean hasNonPendingVoterHere(RegionInfo region) {
    return region.voters().stream()
        .anyMatch(voter -> voter.getStoreId() == storeId && !region.isPending(voter.getId()));
  }

  private boolean hasLiveMajority(RegionInfo region) {
    List<Peer> voters = region.voters();
    List<Peer> live = voters.stream().filter(voter -> isLive(region, voter)).toList();
    return 2 * live.size() > voters.size()
        && live.stream().anyMatch(voter -> isIntact(region, voter));
  }

  private boolean isIntact(RegionInfo region, Peer voter) {
    StoreInfo store = image.store(voter.getStoreId());
    return store != null && !store.corruptRegions().contains(region.id());
  }

  private boolean isLive(RegionInfo region, Peer voter) {
    StoreInfo store = image.store(voter.getStoreId());
    return store != null
        && store.id() != storeId
        && store.hasReported()
        && !store.isDisconnected(nowNanos)
        && store.silentNanos(nowNanos) < ageNanos
        && !region.isPending(voter.getId());
  }
}
