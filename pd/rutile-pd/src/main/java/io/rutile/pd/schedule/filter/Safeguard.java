package io.rutile.pd.schedule.filter;

import io.rutile.pd.config.ReplicationConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.placement.Locations;
import io.rutile.pd.schedule.placement.RegionFit;
import io.rutile.pd.schedule.placement.RegionFitter;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a scheduler's move does not make a region's placement worse. With placement rules it
 * compares how well the peers fit the rules, and otherwise their isolation by location labels.
 *
 * <p>An instance is valid for one region in one {@link ClusterImage}, and is cheap to create.
 */
public final class Safeguard {
  private final Planning planning;
  private final RegionInfo region;
  private final @Nullable RegionFit fit;

  private final boolean replicated;

  /** The widest location label, if the region satisfies a single rule. */
  private String zoneLabel = "";

  /** Each peer's value of that label, if they all differ. */
  private final List<String> zones = new ArrayList<>();

  private Safeguard(Planning planning, RegionInfo region) {
    this.planning = planning;
    this.region = region;
    this.fit = planning.usesPlacementRules() ? planning.fit(region) : null;

    this.replicated =
        fit == null
            ? region.voters().size() == planning.image().config().replication().maxReplicas()
                && region.learners().isEmpty()
            : fit.isSatisfied();
    if (fit != null && replicated && fit.ruleFits().size() == 1) {
      List<String> labels = fit.ruleFits().getFirst().rule().locationLabels();
      if (!labels.isEmpty() && Locations.isSpreadOut(labels, planning.image(), region)) {
        zoneLabel = labels.getFirst();
        for (StoreInfo store : Locations.storesOf(planning.image(), region, 0)) {
          zones.add(store.label(zoneLabel));
        }
      }
    }
  }

  public static Safeguard of(Planning planning, RegionInfo region) {
    return new Safeguard(planning, region);
  }

  /** Whether the region has exactly the peers it should have. */
  public boolean isReplicated() {
    return replicated;
  }

  /** Whether moving the peer on {@code from} to {@code target} makes the placement no worse. */
  public boolean allowsMove(long from, StoreInfo target) {
    if (region.peerOnStore(target.id()) != null) {
      return false;
    }
    return fit == null ? preservesIsolation(from, target) : preservesFit(fit, from, target);
  }

  private boolean preservesIsolation(long from, StoreInfo target) {
    ClusterImage image = planning.image();
    ReplicationConfig replication = image.config().replication();
    List<String> labels = replication.locationLabels();
    List<StoreInfo> others = Locations.storesOf(image, region, from);
    StoreInfo source = image.store(from);
    double distance = source == null ? 0 : Locations.distinctScore(labels, others, source);
    return Locations.distinctScore(labels, others, target) >= distance
        && Locations.isIsolated(labels, replication.isolationLevel(), others, target);
  }

  private boolean preservesFit(RegionFit current, long from, StoreInfo target) {
    if (losesIsolation(from, target)) {
      return false;
    }
    List<Peer> peers = new ArrayList<>(region.peers().size());
    for (Peer peer : region.peers()) {
      peers.add(
          peer.getStoreId() == from ? peer.toBuilder().setStoreId(target.id()).build() : peer);
    }
    long leader = region.leaderStoreId() == from ? target.id() : region.leaderStoreId();
    return refit(peers, leader).compareTo(current) >= 0;
  }

  /**
   * Whether the target shares a zone with another peer. This rules out most targets without fitting
   * the peers to the rules again.
   */
  private boolean losesIsolation(long from, StoreInfo target) {
    if (zones.isEmpty()) {
      return false;
    }
    String zone = target.label(zoneLabel);
    for (int i = 0; i < zones.size(); i++) {
      if (zones.get(i).equals(zone) && region.peers().get(i).getStoreId() != from) {
        return true;
      }
    }
    return false;
  }

  private RegionFit refit(List<Peer> peers, long leaderStore) {
    return RegionFitter.fit(
        planning.rules().of(region), peers, leaderStore, planning.image()::store);
  }

  /** Whether the voter on that store may lead. */
  public boolean allowsLeader(long store) {
    if (fit == null || fit.ruleFits().isEmpty() || store == region.leaderStoreId()) {
      return true;
    }
    return refit(region.peers(), store).compareTo(fit) >= 0;
  }
}
