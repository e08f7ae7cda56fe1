package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.proto.metapb.Peer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Moves the peers of hot regions to the configured stores, and their leaders to one of those. It
 * conflicts with the hot region balancer, which must be removed first. Stateless.
 */
public final class GrantHotRegionScheduler implements Scheduler {
  static final String NAME = "grant-hot-region-scheduler";

  private static final String STORES = "store-id";
  private static final String LEADER = "store-leader-id";

  private final Set<Long> stores;
  private final long leader;

  /**
   * @throws SchedulerException if the stores are missing, or do not include the leader's
   */
  GrantHotRegionScheduler(Map<String, ?> settings) {
    this.stores = new TreeSet<>(ids(settings.get(STORES)));
    List<Long> leaders = ids(settings.get(LEADER));
    if (leaders.size() != 1 || !stores.contains(leaders.getFirst())) {
      throw new SchedulerException(LEADER + " must be one of " + STORES);
    }
    this.leader = leaders.getFirst();
  }

  /** Accepts a list, or the comma-separated string that pd-ctl sends. */
  private static List<Long> ids(@Nullable Object value) {
    String text =
        value instanceof List<?> list
            ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
            : String.valueOf(value);
    try {
      return Arrays.stream(text.split(",", -1)).map(id -> Long.parseLong(id.strip())).toList();
    } catch (NumberFormatException e) {
      throw new SchedulerException("stores must be comma-separated store IDs, not " + text);
    }
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Map<String, Object> settings() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put(STORES, List.copyOf(stores));
    json.put(LEADER, leader);
    return json;
  }

  @Override
  public boolean pinsHotRegions() {
    return true;
  }

  @Override
  public Proposal propose(Planning planning) {
    if (!planning.operators().isAllowed(OperatorKind.HOT_REGION, planning.schedule())) {
      return Proposal.nothing("hot-region-schedule-limit is reached");
    }
    long minDegree = planning.schedule().hotRegionCacheHitsThreshold();
    for (HotKind kind : HotKind.values()) {
      for (StoreInfo store : planning.image().liveStores()) {
        for (HotPeer peer : planning.hot().onStore(kind, store.id())) {
          Operator operator = peer.degree() < minDegree ? null : grant(planning, peer);
          if (operator != null) {
            return Proposal.of(operator);
          }
        }
      }
    }
    return Proposal.nothing("hot regions are already on the granted stores, or cannot be moved");
  }

  private @Nullable Operator grant(Planning planning, HotPeer peer) {
    RegionInfo region = planning.image().regions().region(peer.regionId());
    if (region == null
        || !region.isHealthy()
        || region.inJointState()
        || planning.operators().operator(region.id()) != null
        || planning.labels().denies(region, RegionLabels.SCHEDULE)) {
      return null;
    }
    return peer.leader() && peer.storeId() == region.leaderStoreId() && peer.storeId() != leader
        ? moveLeader(planning, region)
        : movePeer(planning, region, peer.storeId());
  }

  private @Nullable Operator moveLeader(Planning planning, RegionInfo region) {
    StoreInfo target = planning.image().store(leader);
    if (target == null || StoreFilters.leaderTarget(planning, target) != null) {
      return null;
    }
    Safeguard safeguard = Safeguard.of(planning, region);
    Peer targetPeer = region.peerOnStore(leader);
    if (targetPeer != null) {
      return RegionInfo.isLearner(targetPeer) || !safeguard.allowsLeader(leader)
          ? null
          : planning
              .plan("grant-hot-leader", OperatorKind.HOT_REGION, region)
              .leader(leader)
              .build();
    }
    long source = replaceableVoterStore(region);
    boolean allowed =
        source != 0
            && StoreFilters.peerTarget(planning, target) == null
            && safeguard.allowsMove(source, target);
    return allowed
        ? planning
            .plan("grant-hot-leader", OperatorKind.HOT_REGION, region)
            .addVoter(leader)
            .remove(source)
            .leader(leader)
            .build()
        : null;
  }

  /** The store of a voter outside the configured set, preferably not the leader's, or 0. */
  private long replaceableVoterStore(RegionInfo region) {
    long found = 0;
    for (Peer voter : region.voters()) {
      long store = voter.getStoreId();
      if (!stores.contains(store) && (found == 0 || found == region.leaderStoreId())) {
        found = store;
      }
    }
    return found;
  }

  private @Nullable Operator movePeer(Planning planning, RegionInfo region, long source) {
    Peer peer = region.peerOnStore(source);
    if (stores.contains(source) || peer == null) {
      return null;
    }
    long target = RandomTarget.of(planning, region, source, store -> stores.contains(store.id()));
    if (target == 0) {
      return null;
    }
    OperatorBuilder builder =
        planning
            .plan("grant-hot-peer", OperatorKind.HOT_REGION, region)
            .mayLead(Safeguard.of(planning, region)::allowsLeader)
            .remove(source);
    return (RegionInfo.isLearner(peer) ? builder.addLearner(target) : builder.addVoter(target))
        .build();
  }
}
