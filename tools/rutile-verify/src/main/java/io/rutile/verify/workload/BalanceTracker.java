package io.rutile.verify.workload;

import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Tracks a cluster's balance from PD's region list: replicas and leaders per store, and replica
 * moves per region. Owned by: the test thread, which must sample often enough to see every replica.
 */
public final class BalanceTracker {
  private final Map<Long, Set<Long>> peersSeen = new HashMap<>();
  private final Map<Long, Integer> movesByRegion = new HashMap<>();
  private final Map<Long, Long> replicas = new TreeMap<>();
  private final Map<Long, Long> leaders = new TreeMap<>();

  /** Samples all regions. Each new peer ID counts as a move. */
  public void sample(List<RegionInfo> regions) {
    replicas.clear();
    leaders.clear();
    for (RegionInfo region : regions) {
      long id = region.region().getId();
      Set<Long> peers =
          region.region().getPeersList().stream().map(Peer::getId).collect(Collectors.toSet());
      Set<Long> seen = peersSeen.computeIfAbsent(id, first -> new HashSet<>(peers));
      for (long peer : peers) {
        if (seen.add(peer)) {
          movesByRegion.merge(id, 1, Integer::sum);
        }
      }
      region
          .region()
          .getPeersList()
          .forEach(peer -> replicas.merge(peer.getStoreId(), 1L, Long::sum));
      Peer leader = region.leader();
      if (leader != null) {
        leaders.merge(leader.getStoreId(), 1L, Long::sum);
      }
    }
  }

  /** The total number of replica moves. */
  public int total() {
    return movesByRegion.values().stream().mapToInt(Integer::intValue).sum();
  }

  /** The greatest number of moves of one region. */
  public int maxPerRegion() {
    return movesByRegion.values().stream().mapToInt(Integer::intValue).max().orElse(0);
  }

  /** The regions with more than one move. */
  public List<Long> regionsMovedRepeatedly() {
    return movesByRegion.entrySet().stream()
        .filter(entry -> entry.getValue() > 1)
        .map(Map.Entry::getKey)
        .toList();
  }

  public Map<Long, Long> replicas() {
    return Map.copyOf(replicas);
  }

  public Map<Long, Long> leaders() {
    return Map.copyOf(leaders);
  }

  /** Whether every store's leader and replica counts are within {@code tolerance} of the mean. */
  public boolean isBalanced(int stores, double tolerance) {
    return isBalanced(replicas, stores, tolerance) && isBalanced(leaders, stores, tolerance);
  }

  private static boolean isBalanced(Map<Long, Long> counts, int stores, double tolerance) {
    double mean = counts.values().stream().mapToLong(Long::longValue).sum() / (double) stores;
    return counts.size() == stores
        && counts.values().stream().allMatch(count -> Math.abs(count - mean) <= tolerance * mean);
  }
}
