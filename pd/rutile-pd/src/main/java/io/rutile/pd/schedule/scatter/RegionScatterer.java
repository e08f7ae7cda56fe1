package io.rutile.pd.schedule.scatter;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.proto.metapb.Peer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Scatters the regions of a group across the stores. Each voter goes to the store that was picked
 * least often for the group, and the leader to the store with the fewest of the group's leaders. A
 * group's counters expire three minutes after its last use.
 *
 * <p>Owned by: the cluster loop.
 */
public final class RegionScatterer {
  private static final long GROUP_TTL_NANOS = 180_000_000_000L;
  private static final long CATCH_UP_NANOS = 10_000_000_000L;
  private static final int MAX_GROUPS = 4096;
  private static final String DESCRIPTION = "scatter-region";
  private static final String NO_LEADER = " has no leader";
  private static final String CATCHING_UP = " has peers that are catching up";

  /** The kinds of running operator that a scatter must not replace. */
  private static final Set<OperatorKind> REPAIR_KINDS =
      Set.of(OperatorKind.REPAIR, OperatorKind.REPLICA);

  private static final class Group {
    private final Map<Long, Integer> peers = new HashMap<>();
    private final Map<Long, Integer> leaders = new HashMap<>();
    private long usedNanos;

    private void recordPicks(Set<Long> stores, long leader) {
      stores.forEach(store -> peers.merge(store, 1, Integer::sum));
      if (leader != 0) {
        leaders.merge(leader, 1, Integer::sum);
      }
    }
  }

  /** The groups in LRU order, keyed by the hash of the name, which may be long. */
  private final SequencedMap<HashCode, Group> groups = new LinkedHashMap<>(16, 0.75f, true);

  /** By store ID, the time since which its peers have been pending in every scatter request. */
  private final Map<Long, Long> laggingSinceNanos = new HashMap<>();

  /**
   * Plans the scatter of one region. An empty proposal without a reason means that it need not
   * move. Store limits do not affect the choice of targets: if one is exceeded, the region has to
   * wait.
   *
   * @param skipStoreLimit whether stores may gain peers beyond their limit
   */
  public Proposal scatter(
      Planning planning, RegionInfo region, String groupName, boolean skipStoreLimit) {
    if (region.leader() == null) {
      return Proposal.nothing("region " + region.id() + NO_LEADER);
    }
    if (isCatchingUp(planning.image(), region)) {
      return Proposal.nothing("region " + region.id() + CATCHING_UP);
    }
    if (!region.isHealthy() || region.inJointState()) {
      return Proposal.nothing("region " + region.id() + " is not healthy");
    }
    Operator running = planning.operators().operator(region.id());
    if (running != null && REPAIR_KINDS.contains(running.kind())) {
      return Proposal.nothing("region " + region.id() + " is running " + running.description());
    }
    long now = planning.image().nowNanos();
    groups.values().removeIf(group -> now - group.usedNanos > GROUP_TTL_NANOS);
    Group group =
        groups.computeIfAbsent(
            Hashing.murmur3_128().hashUnencodedChars(groupName), _ -> new Group());
    if (groups.size() > MAX_GROUPS) {
      groups.pollFirstEntry();
    }
    group.usedNanos = now;
    OperatorBuilder builder =
        planning
            .plan(DESCRIPTION, OperatorKind.ADMIN, region)
            .mayLead(Safeguard.of(planning, region)::allowsLeader);
    Set<Long> chosen = choosePeers(planning, region, group, builder);
    long leader = chooseLeader(planning, region, group, chosen);
    if (leader != 0) {
      builder.leader(leader);
    }
    if (!builder.isFeasible()) {
      return Proposal.nothing("no target store can lead region " + region.id());
    }
    Operator operator = builder.build();
    if (operator == null && chosen.stream().anyMatch(store -> region.peerOnStore(store) == null)) {
      return Proposal.nothing("no peer ID is available yet");
    }
    if (operator != null
        && !skipStoreLimit
        && !planning.operators().isWithinStoreLimits(planning.image(), operator)) {
      return Proposal.nothing("store limit exceeded");
    }
    group.recordPicks(chosen, leader);
    return operator == null ? Proposal.nothing("") : Proposal.of(operator);
  }

  /** Whether a rejection reason is expected only briefly after a split, so a retry can succeed. */
  public static boolean isTransient(String reason) {
    return reason.endsWith(NO_LEADER)
        || reason.endsWith(CATCHING_UP)
        || reason.endsWith(" not found");
  }

  /**
   * Whether the region has pending peers that should all catch up soon. A peer on a disconnected or
   * overloaded store stays pending, and a client that kept retrying would stall its statement for
   * minutes.
   */
  private boolean isCatchingUp(ClusterImage image, RegionInfo region) {
    long now = image.nowNanos();
    laggingSinceNanos.values().removeIf(since -> now - since > GROUP_TTL_NANOS);
    boolean catchingUp = !region.pendingPeers().isEmpty() && region.downPeers().isEmpty();
    for (Peer peer : region.meta().getPeersList()) {
      if (region.isPending(peer.getId())) {
        long since = laggingSinceNanos.computeIfAbsent(peer.getStoreId(), _ -> now);
        StoreInfo store = image.store(peer.getStoreId());
        catchingUp &= store != null && !store.isDisconnected(now) && now - since < CATCH_UP_NANOS;
      } else {
        laggingSinceNanos.remove(peer.getStoreId());
      }
    }
    return catchingUp;
  }

  private static Set<Long> choosePeers(
      Planning planning, RegionInfo region, Group group, OperatorBuilder builder) {
    Set<Long> chosen = new HashSet<>();
    Safeguard safeguard = Safeguard.of(planning, region);
    for (Peer peer : region.voters()) {
      long currentStore = peer.getStoreId();
      Predicate<StoreInfo> eligible =
          store ->
              !chosen.contains(store.id())
                  && StoreFilters.peerTargetIgnoringLimit(planning, store) == null
                  && safeguard.allowsMove(currentStore, store);
      boolean isCurrentStoreFree = !chosen.contains(currentStore);
      long store = leastPicked(planning.image(), group, currentStore, isCurrentStoreFree, eligible);
      chosen.add(store);
      if (store != peer.getStoreId()) {
        builder.addVoter(store).remove(peer.getStoreId());
      }
    }
    return chosen;
  }

  private static long leastPicked(
      ClusterImage image,
      Group group,
      long currentStore,
      boolean currentIsFree,
      Predicate<StoreInfo> eligible) {
    long best = currentStore;
    int fewest = currentIsFree ? pickCount(group.peers, currentStore) : Integer.MAX_VALUE;
    for (StoreInfo store : image.liveStores()) {
      if (pickCount(group.peers, store.id()) < fewest && eligible.test(store)) {
        best = store.id();
        fewest = pickCount(group.peers, store.id());
      }
    }
    return best;
  }

  private static int pickCount(Map<Long, Integer> counts, @Nullable Long store) {
    return counts.getOrDefault(store, 0);
  }

  private static long chooseLeader(
      Planning planning, RegionInfo region, Group group, Set<Long> chosen) {
    long best = 0;
    int fewest = Integer.MAX_VALUE;
    for (long id : chosen) {
      boolean eligible = planning.mayLead(region, id);
      int count = pickCount(group.leaders, id);
      boolean keepsLeader = count == fewest && id == region.leaderStoreId();
      if (eligible && (count < fewest || keepsLeader)) {
        best = id;
        fewest = count;
      }
    }
    return best;
  }
}
