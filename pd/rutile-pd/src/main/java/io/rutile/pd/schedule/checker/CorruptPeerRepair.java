package io.rutile.pd.schedule.checker;

import io.rutile.pd.config.DrAutoSyncConfig;
import io.rutile.pd.config.ReplicationModeConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.checker.StoreSelector.Choice;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.pd.schedule.placement.PlacementRule;
import io.rutile.pd.schedule.placement.RegionFit;
import io.rutile.pd.schedule.placement.RuleFit;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the peers that stores report as corrupt. See {@code specs/ReplicaRepair.tla}.
 *
 * <p>If there is a spare store, the new peer is added first. Otherwise the corrupt peer is removed
 * so that its own store can take the new one. That requires a majority of the region's voters to be
 * intact: connected, not pending and not corrupt. A store accepts no new peer until all replicas
 * with data in the corrupt file have been removed. So the removals of voters begin only when all
 * removals are possible, and when {@linkplain #blockReason nothing would keep PD from adding the
 * peers back}. The remaining voters must also have free space, or the leader rejects the change.
 *
 * <p>In dr-auto-sync, a data center's last voter is replaced only within that data center. If that
 * is not possible, it is kept unless its store is rebuilding.
 *
 * <p>Used by the cluster loop.
 */
public final class CorruptPeerRepair {
  /** The description of an operator that removes a corrupt peer without replacing it. */
  public static final String REMOVAL = "remove-damaged-peer";

  private final Planning planning;
  private final ClusterImage image;

  public CorruptPeerRepair(Planning planning) {
    this.planning = planning;
    this.image = planning.image();
  }

  /** A peer that its store has reported as corrupt. */
  public record CorruptPeer(RegionInfo region, Peer peer) {}

  /** The reported peers of a store that are still members of their regions. */
  public List<CorruptPeer> corruptPeersOn(StoreInfo store) {
    List<CorruptPeer> found = new ArrayList<>();
    for (long regionId : store.stats().getDamagedRegionsIdList()) {
      RegionInfo region = image.regions().region(regionId);
      Peer peer = region == null ? null : region.peerOnStore(store.id());
      if (region != null && peer != null) {
        found.add(new CorruptPeer(region, peer));
      }
    }
    return found;
  }

  /**
   * Maps each region that the store reports as corrupt to the ID of the store's peer at the first
   * such report, or to 0 if it had none.
   *
   * @param previous the result for the store's previous heartbeat
   */
  public Map<Long, Long> firstReportedPeers(StoreInfo store, Map<Long, Long> previous) {
    Map<Long, Long> peers = new HashMap<>();
    store.corruptRegions().forEach(id -> peers.put(id, previous.getOrDefault(id, 0L)));
    for (CorruptPeer corruptPeer : corruptPeersOn(store)) {
      if (!previous.containsKey(corruptPeer.region().id())) {
        peers.put(corruptPeer.region().id(), corruptPeer.peer().getId());
      }
    }
    return peers;
  }

  /**
   * The removals to start on a store.
   *
   * @param blockReason why a removable peer is kept, or null if none is kept
   */
  public record Removals(List<Operator> operators, @Nullable String blockReason) {}

  /**
   * Returns the removals that may begin on a store that has just sent its heartbeat.
   *
   * @param firstReported the result of {@link #firstReportedPeers}
   * @param makeUpDisabledReason why adding missing peers is disabled, or null if it is enabled
   */
  public Removals removals(
      StoreInfo store, Map<Long, Long> firstReported, @Nullable String makeUpDisabledReason) {
    List<CorruptPeer> all = corruptPeersOn(store);
    List<CorruptPeer> removable = new ArrayList<>();
    String firstBlockReason = null;
    for (CorruptPeer corruptPeer : all) {
      if (isRemovable(corruptPeer)) {
        String blockReason = blockReason(store, corruptPeer, makeUpDisabledReason);
        if (blockReason == null) {
          removable.add(corruptPeer);
        } else if (firstBlockReason == null) {
          firstBlockReason = blockReason;
        }
      }
    }
    boolean allRemovable = removable.size() == all.size();
    List<Operator> operators =
        removable.stream()
            .filter(corruptPeer ->
                RegionInfo.isLearner(corruptPeer.peer())
                    || (allRemovable && !hasUrgentOperator(corruptPeer.region())))
            .filter(corruptPeer -> !isBeingRemoved(corruptPeer))
            .filter(
                corruptPeer -> store.isRebuilding() || !isNewLearner(corruptPeer, firstReported))
            .map(corruptPeer ->
                plan(REMOVAL, corruptPeer.region()).removeCorrupt(store.id()).build())
            .filter(Objects::nonNull)
            .toList();
    return new Removals(operators, firstBlockReason);
  }

  /** Why the removal or the subsequent replacement might fail, or null if neither would. */
  private @Nullable String blockReason(
      StoreInfo store, CorruptPeer corrupt, @Nullable String makeUpDisabledReason) {
    RegionInfo region = corrupt.region();
    if (store.isRebuilding()) {
      return null;
    }
    if (siteOfSoleVoter(region, corrupt.peer()) != null) {
      return "dr-auto-sync needs a healthy voter in this data center; add a store there, or run"
          + " `rutile pd-ctl operator add remove-damaged-peers "
          + store.id()
          + "`";
    }
    boolean isOrphan =
        planning.usesPlacementRules() && planning.fit(region).of(corrupt.peer().getId()) == null;
    if (isOrphan && RegionInfo.isLearner(corrupt.peer())) {
      return null;
    }
    Proposal refill = simulateRefill(corrupt, isOrphan);
    if (planning.usesPlacementRules() && planning.rules().of(region).isEmpty()) {
      return "the region spans a placement rule boundary";
    }
    if (refill.isEmpty() && !refill.blocked()) {
      return null; // The peer is surplus.
    }
    if (makeUpDisabledReason != null) {
      return makeUpDisabledReason;
    }
    if (refill.blocked()) {
      return refill.reason();
    }
    if (isOrphan) {
      return "the region's missing peer must be added first";
    }
    return RegionInfo.isLearner(corrupt.peer()) || leavesQuorumWithSpace(corrupt)
        ? null
        : "too many of the remaining voters are low on space";
  }

  /**
   * Simulates what the checker would do once the peer is gone. Other stores with corrupt files are
   * not candidates, because they may reject snapshots.
   *
   * <p>Where rules overlap, the remaining peers are refitted, so the rule that loses a peer need
   * not be the rule that this peer satisfies. Orphan peers are left out of the simulation: an
   * orphan that could take this peer's place is already treated as its replacement.
   */
  private Proposal simulateRefill(CorruptPeer corrupt, boolean isOrphan) {
    RegionInfo region = corrupt.region();
    Peer peer = corrupt.peer();
    Predicate<StoreInfo> targets =
        store ->
            store.id() == peer.getStoreId()
                || (store.corruptRegions().isEmpty() && region.peerOnStore(store.id()) == null);
    if (!planning.usesPlacementRules() || isOrphan) {
      return DryRun.simulateWithout(planning, region, peer::equals, targets, _ -> true);
    }
    RegionFit before = planning.fit(region);
    return DryRun.simulateWithout(
        planning,
        region,
        other -> other.equals(peer) || before.orphans().contains(other),
        targets,
        after ->
            before.ruleFits().stream()
                .anyMatch(fit ->
                    fit.rule() == after.rule() && fit.peers().size() > after.peers().size()));
  }

  private boolean leavesQuorumWithSpace(CorruptPeer corrupt) {
    List<Peer> voters = corrupt.region().voters();
    long withSpace = others(voters, corrupt.peer()).stream().filter(this::hasSpace).count();
    return withSpace > (voters.size() - 1) / 2;
  }

  /**
   * Whether the store has space for writes. Falls back to the low-space ratio for a store, such as
   * TiKV, that does not report whether it rejects writes.
   */
  private boolean hasSpace(StoreInfo store) {
    return store.constraints() == null
        ? !store.isLowSpace(
            planning.schedule().lowSpaceRatio(), image.regions().onStore(store.id()))
        : !store.refusesWrites();
  }

  /**
   * In dr-auto-sync, returns the voter's data center if the region has no intact voter there;
   * otherwise null.
   */
  private @Nullable String siteOfSoleVoter(RegionInfo region, Peer peer) {
    ReplicationModeConfig mode = image.config().replicationMode();
    StoreInfo store = image.store(peer.getStoreId());
    if (!mode.isDrAutoSync() || store == null || RegionInfo.isLearner(peer)) {
      return null;
    }
    DrAutoSyncConfig sites = mode.drAutoSync();
    String site = store.label(sites.labelKey());
    boolean sole =
        (site.equals(sites.primary()) || site.equals(sites.dr()))
            && image.intactVoters(region, sites.labelKey(), site).stream()
                .noneMatch(voter -> isIntact(region, voter));
    return sole ? site : null;
  }

  private boolean isRemovable(CorruptPeer corrupt) {
    RegionInfo region = corrupt.region();
    long healthyVoters = region.voters().stream().filter(peer -> isIntact(region, peer)).count();
    return isStable(region)
        && healthyVoters > region.voters().size() / 2
        && (RegionInfo.isLearner(corrupt.peer())
            || findSpareStore(region, corrupt.peer()).isNone());
  }

  private boolean isBeingRemoved(CorruptPeer corrupt) {
    Operator running = planning.operators().operator(corrupt.region().id());
    return running != null && running.currentStep().removedPeers().contains(corrupt.peer().getId());
  }

  /**
   * Whether the peer is a new learner that the corruption report does not refer to. A report names
   * regions, not peers. If it predates a learner that is waiting for its snapshot, it refers to the
   * store's previous peer, which missed its own removal and is destroyed when a message to the
   * learner arrives.
   */
  private boolean isNewLearner(CorruptPeer corrupt, Map<Long, Long> firstReported) {
    Operator running = planning.operators().operator(corrupt.region().id());
    return running != null
        && running.currentStep() instanceof OperatorStep.AddLearner add
        && add.peerId() == corrupt.peer().getId()
        && add.peerId() != firstReported.getOrDefault(corrupt.region().id(), 0L);
  }

  /** Whether a quorum and at least one intact replica would remain without the peer. */
  public boolean mayForceRemoval(CorruptPeer corrupt) {
    RegionInfo region = corrupt.region();
    List<Peer> others =
        region.voters().stream()
            .filter(peer -> !peer.equals(corrupt.peer()) && isAvailable(region, peer))
            .toList();
    return isStable(region)
        && others.size() > region.voters().size() / 2
        && others.stream().anyMatch(peer -> isIntact(region, peer));
  }

  /** The next operator that moves a corrupt voter to a spare store; null if there is none now. */
  public @Nullable Operator replacement(RegionInfo region) {
    for (Peer peer : region.peers()) {
      if (!image.isCorrupt(region, peer) || RegionInfo.isLearner(peer) || !mayReplace(region)) {
        continue;
      }
      StoreInfo target = findSpareStore(region, peer).store();
      if (target != null) {
        return image.isCorrupt(region, Objects.requireNonNull(region.leader()))
            ? leaderTransfer(region)
            : plan("replace-damaged-peer", region)
                .addVoter(target.id())
                .remove(peer.getStoreId())
                .build();
      }
    }
    return null;
  }

  private boolean mayReplace(RegionInfo region) {
    return isStable(region)
        && !hasUrgentOperator(region)
        && planning.operators().isAllowed(OperatorKind.REPAIR, planning.schedule());
  }

  /** Moves leadership to an intact peer, because the new peer gets its snapshot from the leader. */
  private @Nullable Operator leaderTransfer(RegionInfo region) {
    return plan("transfer-damaged-leader", region)
        .mayLead(store -> isIntact(region, Objects.requireNonNull(region.peerOnStore(store))))
        .evictLeader()
        .build();
  }

  private Choice findSpareStore(RegionInfo region, Peer old) {
    if (!planning.usesPlacementRules()) {
      return findSpareStore(
          ReplicaChecker.storeSelector(planning, region).withoutCorruptStores(),
          old,
          region.voters(),
          region.learners());
    }
    RegionFit fit = planning.fit(region);
    RuleFit ruleFit = fit.of(old.getId());
    if (ruleFit == null) {
      return Choice.none("no rule needs the peer");
    }
    return findSpareStore(
        selector(region, ruleFit.rule()).withoutCorruptStores(),
        old,
        ruleFit.peers(),
        fit.orphans());
  }

  /**
   * Finds a store for the replacement. An existing extra peer, such as one left by an interrupted
   * operator, is preferred to adding a new peer.
   */
  private Choice findSpareStore(
      StoreSelector baseSelector, Peer old, List<Peer> placed, List<Peer> extra) {
    StoreSelector selector = baseSelector;
    String site = siteOfSoleVoter(selector.region(), old);
    if (site != null) {
      if (Objects.requireNonNull(image.store(old.getStoreId())).isRebuilding()) {
        // In the async state, no snapshot reaches that data center until this store is gone.
        return Choice.none("the store is rebuilding");
      }
      String labelKey = image.config().replicationMode().drAutoSync().labelKey();
      selector = selector.withFilter(store -> store.label(labelKey).equals(site));
    }
    for (Peer peer : extra) {
      StoreInfo store = image.store(peer.getStoreId());
      if (store != null
          && store.isUp()
          && !store.isTiFlash()
          && selector.filter().test(store)
          && !image.isLost(selector.region(), peer)) {
        return selector.region().isPending(peer.getId())
            ? Choice.retryLater("the spare peer is catching up")
            : Choice.of(store);
      }
    }
    return selector.selectToAdd(others(placed, old));
  }

  private StoreSelector selector(RegionInfo region, PlacementRule rule) {
    return new StoreSelector(
        planning, region, rule.locationLabels(), rule.isolationLevel(), rule::matchesStore);
  }

  private List<StoreInfo> others(List<Peer> placed, Peer old) {
    return placed.stream()
        .filter(peer -> !peer.equals(old))
        .map(peer -> image.store(peer.getStoreId()))
        .filter(Objects::nonNull)
        .toList();
  }

  private OperatorBuilder plan(String description, RegionInfo region) {
    return planning.plan(description, OperatorKind.REPAIR, region);
  }

  private static boolean isStable(RegionInfo region) {
    return region.leader() != null && !region.inJointState();
  }

  /**
   * Whether the region has an urgent operator that must not be preempted. Other operators are
   * preempted, since they may be waiting for the corrupt peer to become leader. A manual merge is
   * also preempted, because it waits for every peer to catch up.
   */
  private boolean hasUrgentOperator(RegionInfo region) {
    Operator running = planning.operators().operator(region.id());
    return running != null
        && running.kind().isUrgent()
        && !(running.steps().getLast() instanceof OperatorStep.MergeRegion);
  }

  private boolean isIntact(RegionInfo region, Peer peer) {
    StoreInfo store = image.store(peer.getStoreId());
    return store != null
        && store.hasReported()
        && isAvailable(region, peer)
        && !image.isCorrupt(region, peer);
  }

  private boolean isAvailable(RegionInfo region, Peer peer) {
    StoreInfo store = image.store(peer.getStoreId());
    return store != null && !store.stats().getIsStopping() && image.isHealthy(region, peer);
  }
}
