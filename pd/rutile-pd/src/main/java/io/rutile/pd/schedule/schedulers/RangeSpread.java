package io.rutile.pd.schedule.schedulers;

import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The distribution of a key range's regions over the stores, from which it finds the next balancing
 * move. It proposes a move only between stores whose counts differ by at least two, so a move is
 * never followed by its reversal. Valid for one scheduler run.
 */
final class RangeSpread {
  /** The maximum number of regions examined per range in one scheduler run. */
  private static final int MAX_REGIONS = 4096;

  private final Planning planning;
  private final String description;
  private final List<RegionInfo> regions;
  private final Predicate<StoreInfo> stores;
  private boolean isDeferred;

  private RangeSpread(
      Planning planning,
      String description,
      List<RegionInfo> regions,
      Predicate<StoreInfo> stores) {
    this.planning = planning;
    this.description = description;
    this.regions = regions;
    this.stores = stores;
  }

  /**
   * @param description the prefix of the operators' descriptions
   * @param stores selects the stores to balance across
   */
  static RangeSpread of(
      Planning planning, String description, KeyRanges ranges, Predicate<StoreInfo> stores) {
    List<RegionInfo> regions = new ArrayList<>();
    for (KeyRange range : ranges.bounds()) {
      planning.image().regions().tree().scan(range.start(), range.end(), MAX_REGIONS).stream()
          .filter(ranges::covers)
          .forEach(regions::add);
    }
    return new RangeSpread(planning, description, regions, stores);
  }

  /** Whether any of the regions has a running operator. */
  boolean isMoving() {
    return regions.stream().anyMatch(region -> planning.operators().operator(region.id()) != null);
  }

  /** Whether a search has skipped a move only because of a limit or a transient condition. */
  boolean isDeferred() {
    return isDeferred;
  }

  private List<StoreInfo> sorted(Map<Long, Integer> counts) {
    List<StoreInfo> sorted = new ArrayList<>(planning.image().liveStores());
    sorted.removeIf(store -> !stores.test(store));
    sorted.sort(Comparator.comparingInt(store -> of(counts, store)));
    return sorted;
  }

  private static int of(Map<Long, Integer> counts, StoreInfo store) {
    return counts.getOrDefault(store.id(), 0);
  }

  /** Returns a leader transfer that improves the balance, or null. */
  @Nullable Operator balanceLeaders() {
    Map<Long, Integer> leaders = new HashMap<>();
    regions.forEach(region -> leaders.merge(region.leaderStoreId(), 1, Integer::sum));
    return findMove(leaders, this::moveLeader);
  }

  /** Returns a move of a matching peer that improves the balance, or null. */
  @Nullable Operator balancePeers(Predicate<Peer> filter) {
    Map<Long, Integer> peers = new HashMap<>();
    for (RegionInfo region : regions) {
      for (Peer peer : region.peers()) {
        if (filter.test(peer)) {
          peers.merge(peer.getStoreId(), 1, Integer::sum);
        }
      }
    }
    return findMove(peers, (source, target) -> movePeer(source, target, filter));
  }

  private @Nullable Operator findMove(
      Map<Long, Integer> counts, BiFunction<StoreInfo, StoreInfo, @Nullable Operator> move) {
    List<StoreInfo> fewestFirst = sorted(counts);
    boolean hasUnsettledRegion =
        regions.stream()
            .anyMatch(region -> !region.pendingPeers().isEmpty() || region.inJointState());
    for (StoreInfo source : fewestFirst.reversed()) {
      for (StoreInfo target : fewestFirst) {
        if (of(counts, source) - of(counts, target) < 2) {
          break;
        }
        Operator operator = move.apply(source, target);
        if (operator != null) {
          return operator;
        }
        isDeferred |= hasUnsettledRegion;
      }
    }
    return null;
  }

  private @Nullable Operator moveLeader(StoreInfo source, StoreInfo target) {
    if (!planning.operators().isAllowed(OperatorKind.LEADER, planning.schedule())
        || isBrieflyUnavailable(target)) {
      isDeferred = true;
      return null;
    }
    if (StoreFilters.leaderSource(planning, source) != null
        || StoreFilters.leaderTarget(planning, target) != null) {
      return null;
    }
    for (RegionInfo region : regions) {
      if (region.leaderStoreId() == source.id() && canLead(region, target.id())) {
        return planning
            .plan(description + "-leader", OperatorKind.LEADER, region)
            .leader(target.id())
            .build();
      }
    }
    return null;
  }

  private boolean isBrieflyUnavailable(StoreInfo store) {
    long now = planning.image().nowNanos();
    return store.isUp()
        && store.silentNanos(now) <= planning.schedule().maxStoreDownTime().duration().toNanos()
        && (store.isDisconnected(now) || store.stats().getIsBusy());
  }

  private boolean canLead(RegionInfo region, long store) {
    Peer peer = region.peerOnStore(store);
    return peer != null
        && !RegionInfo.isLearner(peer)
        && region.isHealthy()
        && Safeguard.of(planning, region).allowsLeader(store);
  }

  private @Nullable Operator movePeer(StoreInfo source, StoreInfo target, Predicate<Peer> filter) {
    if (!source.isUp() || StoreFilters.permanentPeerTarget(planning, target) != null) {
      return null;
    }
    if (!planning.operators().isAllowed(OperatorKind.REGION, planning.schedule())
        || StoreFilters.peerSource(planning, source) != null
        || StoreFilters.peerTarget(planning, target) != null) {
      isDeferred = true;
      return null;
    }
    for (RegionInfo region : regions) {
      Peer peer = region.peerOnStore(source.id());
      Safeguard safeguard = Safeguard.of(planning, region);
      if (peer == null
          || !filter.test(peer)
          || region.leader() == null
          || !region.isHealthy()
          || region.inJointState()
          || !safeguard.isReplicated()
          || !safeguard.allowsMove(source.id(), target)) {
        continue;
      }
      OperatorBuilder builder =
          planning
              .plan(description + "-region", OperatorKind.REGION, region)
              .mayLead(safeguard::allowsLeader)
              .remove(source.id());
      return (RegionInfo.isLearner(peer)
              ? builder.addLearner(target.id())
              : builder.addVoter(target.id()))
          .build();
    }
    return null;
  }
}
