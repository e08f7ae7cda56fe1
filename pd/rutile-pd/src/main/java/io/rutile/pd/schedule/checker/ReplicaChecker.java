package io.rutile.pd.schedule.checker;

import io.rutile.pd.config.ReplicationConfig;
import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.Locations;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.PeerStats;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a region at {@code max-replicas} voters on healthy stores, as well isolated as the location
 * labels allow. In order of priority, it fixes down peers, peers on offline stores, missing peers,
 * extra peers and poor isolation. A region that lacks peers because there are too few stores is
 * left unchanged.
 */
public final class ReplicaChecker {
  private ReplicaChecker() {}

  public static Proposal check(Planning planning, RegionInfo region) {
    ScheduleConfig config = planning.schedule();
    if (region.leader() == null) {
      return Proposal.nothing("region has no leader");
    }
    Proposal proposal = Proposal.nothing("");
    if (config.enableRemoveDownReplica()) {
      proposal = checkDown(planning, region);
    }
    if (config.enableReplaceOfflineReplica()) {
      proposal = proposal.or(() -> checkOffline(planning, region));
    }
    if (config.enableMakeUpReplica()) {
      proposal = proposal.or(() -> checkMissing(planning, region));
    }
    if (config.enableRemoveExtraReplica()) {
      proposal = proposal.or(() -> checkExtra(planning, region));
    }
    if (config.enableLocationReplacement()) {
      proposal = proposal.or(() -> checkLocation(planning, region));
    }
    return proposal;
  }

  /**
   * Replaces a down peer. It uses the store's down time, because a new region leader resets the
   * peer's down time.
   */
  private static Proposal checkDown(Planning planning, RegionInfo region) {
    ClusterImage image = planning.image();
    long maxDown = planning.schedule().maxStoreDownTime().duration().toNanos();
    for (PeerStats down : region.downPeers()) {
      StoreInfo store = image.store(down.getPeer().getStoreId());
      boolean isStoreDown = store != null && store.silentNanos(image.nowNanos()) >= maxDown;
      if (isStoreDown && region.peer(down.getPeer().getId()) != null) {
        return replace(planning, region, down.getPeer(), "down");
      }
    }
    return Proposal.nothing("no peer is down");
  }

  private static Proposal checkOffline(Planning planning, RegionInfo region) {
    for (Peer peer : region.peers()) {
      StoreInfo store = planning.image().store(peer.getStoreId());
      if (store != null && !store.isUp()) {
        return replace(planning, region, peer, "offline");
      }
    }
    return Proposal.nothing("no peer is on an offline store");
  }

  private static Proposal replace(Planning planning, RegionInfo region, Peer old, String status) {
    int maxReplicas = planning.image().config().replication().maxReplicas();
    boolean surplus = RegionInfo.isLearner(old) || region.voters().size() > maxReplicas;
    if (surplus) {
      return Proposal.ofOrBlocked(
          planning
              .plan("remove-extra-" + status + "-replica", OperatorKind.REPLICA, region)
              .remove(old.getStoreId())
              .build(),
          "cannot remove the peer");
    }
    Function<StoreInfo, OperatorBuilder> move =
        moveBuilder(planning, "replace-" + status + "-replica", region, old);
    Peer spare = spareLearner(planning, region);
    StoreInfo spareStore = spare == null ? null : planning.image().store(spare.getStoreId());
    StoreSelector.Choice choice =
        spareStore == null
            ? storeSelector(planning, region)
                .selectToAdd(
                    Locations.storesOf(planning.image(), region, old.getStoreId()),
                    store -> move.apply(store).isFeasible())
            : StoreSelector.Choice.of(spareStore);
    StoreInfo target = choice.store();
    return target == null
        ? Proposal.blocked(choice.reason())
        : Proposal.ofOrBlocked(
            move.apply(target).build(), "no peer id is available, or no peer can become leader");
  }

  private static Function<StoreInfo, OperatorBuilder> moveBuilder(
      Planning planning, String description, RegionInfo region, Peer old) {
    return store ->
        planning
            .plan(description, OperatorKind.REPLICA, region)
            .addVoter(store.id())
            .evacuate(old.getStoreId());
  }

  static StoreSelector storeSelector(Planning planning, RegionInfo region) {
    ReplicationConfig replication = planning.image().config().replication();
    return new StoreSelector(
        planning,
        region,
        replication.locationLabels(),
        replication.isolationLevel(),
        store -> true);
  }

  /** A learner that an abandoned operator left on a healthy store. */
  private static @Nullable Peer spareLearner(Planning planning, RegionInfo region) {
    for (Peer learner : region.learners()) {
      StoreInfo store = planning.image().store(learner.getStoreId());
      if (store != null
          && store.isUp()
          && !store.isTiFlash()
          && planning.image().isHealthy(region, learner)) {
        return learner;
      }
    }
    return null;
  }

  /** An abandoned operator's learner on a disconnected store, if all voters are healthy. */
  private static @Nullable Peer lostLearner(ClusterImage image, RegionInfo region) {
    for (Peer learner : region.learners()) {
      StoreInfo store = image.store(learner.getStoreId());
      if (store != null
          && !store.isTiFlash()
          && store.isDisconnected(image.nowNanos())
          && region.voters().stream().allMatch(voter -> image.isHealthy(region, voter))) {
        return learner;
      }
    }
    return null;
  }

  static Proposal checkMissing(Planning planning, RegionInfo region) {
    int maxReplicas = planning.image().config().replication().maxReplicas();
    if (region.voters().size() >= maxReplicas) {
      return Proposal.nothing("no peer is missing");
    }
    Peer spare = spareLearner(planning, region);
    if (spare != null) {
      return Proposal.ofOrBlocked(
          planning
              .plan("promote-learner", OperatorKind.REPLICA, region)
              .addVoter(spare.getStoreId())
              .build(),
          "learner cannot be promoted");
    }
    StoreSelector.Choice choice =
        storeSelector(planning, region)
            .selectToAdd(Locations.storesOf(planning.image(), region, 0));
    StoreInfo target = choice.store();
    if (target == null) {
      return Proposal.blocked(choice.reason());
    }
    return Proposal.ofOrBlocked(
        planning
            .plan("make-up-replica", OperatorKind.REPLICA, region)
            .addVoter(target.id())
            .build(),
        "no peer id is available");
  }

  private static Proposal checkExtra(Planning planning, RegionInfo region) {
    int maxReplicas = planning.image().config().replication().maxReplicas();
    Peer spare = spareLearner(planning, region);
    if (spare == null) {
      spare = lostLearner(planning.image(), region);
    }
    if (region.voters().size() <= maxReplicas
        && (spare == null || region.voters().size() < maxReplicas)) {
      return Proposal.nothing("region has no extra peer");
    }
    Peer worst = spare == null ? worstPeer(planning.image(), region, true) : spare;
    return worst == null
        ? Proposal.nothing("no peer can be removed")
        : Proposal.ofOrBlocked(
            planning
                .plan("remove-extra-replica", OperatorKind.REPLICA, region)
                .remove(worst.getStoreId())
                .build(),
            "cannot remove the peer");
  }

  /**
   * An unhealthy voter, or else the least isolated one. Ties go to the one on the fullest store.
   */
  private static @Nullable Peer worstPeer(
      ClusterImage image, RegionInfo region, boolean excludeLeader) {
    List<String> labels = image.config().replication().locationLabels();
    List<Peer> candidates = new ArrayList<>(region.voters());
    candidates.removeIf(peer -> excludeLeader && peer.getStoreId() == region.leaderStoreId());
    Peer worst = null;
    double worstScore = 0;
    double worstLoad = 0;
    for (Peer peer : candidates) {
      StoreInfo store = image.store(peer.getStoreId());
      if (store == null) {
        return peer;
      }
      double score =
          image.isHealthy(region, peer)
              ? Locations.distinctScore(
                  labels, Locations.storesOf(image, region, store.id()), store)
              : -1;
      double load = Locations.load(image, store);
      if (worst == null || score < worstScore || (score == worstScore && load > worstLoad)) {
        worst = peer;
        worstScore = score;
        worstLoad = load;
      }
    }
    return worst;
  }

  private static Proposal checkLocation(Planning planning, RegionInfo region) {
    ClusterImage image = planning.image();
    List<String> labels = image.config().replication().locationLabels();
    if (labels.isEmpty() || !region.isHealthy() || Locations.isSpreadOut(labels, image, region)) {
      return Proposal.nothing("no better location is available");
    }
    Peer worst = worstPeer(image, region, false);
    if (worst == null) {
      return Proposal.nothing("region has no voter");
    }
    StoreInfo currentStore = image.store(worst.getStoreId());
    if (currentStore == null) {
      return Proposal.nothing("no other store can accept a peer");
    }
    Function<StoreInfo, OperatorBuilder> move =
        moveBuilder(planning, "move-to-better-location", region, worst);
    StoreInfo target =
        storeSelector(planning, region)
            .selectToImprove(
                Locations.storesOf(image, region, worst.getStoreId()),
                currentStore,
                store -> move.apply(store).isFeasible())
            .store();
    return target == null
        ? Proposal.nothing("no better location is available now")
        : Proposal.ofOrBlocked(move.apply(target).build(), "no peer id is available");
  }
}
