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
 * What PD's picture of a cluster shows of its balance: replicas and leaders on each store, and how
 * often a replica of a region came to another store since the beginning. Used by one test thread,
 * which looks more often than a replica can come and go.
 */
public final class Moves {
  private final Map<Long, Set<Long>> peersSeen = new HashMap<>();
  private final Map<Long, Integer> arrivals = new HashMap<>();
  private final Map<Long, Long> replicas = new TreeMap<>();
  private final Map<Long, Long> leaders = new TreeMap<>();

  /** Looks at all regions. A peer id that was not there before is a replica that came. */
  public void look(List<RegionInfo> regions) {
    replicas.clear();
    leaders.clear();
    for (RegionInfo region : regions) {
      long id = region.region().getId();
      Set<Long> peers =
          region.region().getPeersList().stream().map(Peer::getId).collect(Collectors.toSet());
      Set<Long> seen = peersSeen.computeIfAbsent(id, first -> new HashSet<>(peers));
      for (long peer : peers) {
        if (seen.add(peer)) {
          arrivals.merge(id, 1, Integer::sum);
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

  /** Replicas that came to another store. */
  public int total() {
    return arrivals.values().stream().mapToInt(Integer::intValue).sum();
  }

  /** The greatest number of moves of one region. */
  public int mostOfOneRegion() {
    return arrivals.values().stream().mapToInt(Integer::intValue).max().orElse(0);
  }

  /** Regions of which more than one replica came. */
  public List<Long> movedAgain() {
    return arrivals.entrySet().stream()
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

  /** Whether each of so many stores is within a share of the mean, of leaders as of replicas. */
  public boolean balanced(int stores, double share) {
    return balanced(replicas, stores, share) && balanced(leaders, stores, share);
  }

  private static boolean balanced(Map<Long, Long> counts, int stores, double share) {
    double mean = counts.values().stream().mapToLong(Long::longValue).sum() / (double) stores;
    return counts.size() == stores
        && counts.values().stream().allMatch(count -> Math.abs(count - mean) <= share * mean);
  }
}
