package io.rutile.pd.schedule.placement;

import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the best assignment of peers to placement rules. Earlier rules take priority. A rule's fit
 * is better with more peers, then with fewer role changes, then with better isolation. Ties prefer
 * healthy peers to pending or down ones.
 *
 * <p>It is a backtracking search with pruning. A region has only a few peers, and the common case
 * of one rule for all of them has a single assignment.
 */
public final class RegionFitter {
  private final List<PlacementRule> rules;
  private final List<Peer> peers;
  private final long leaderStore;
  private final @Nullable StoreInfo[] stores;
  private final boolean[] taken;
  private final @Nullable RuleFit[] best;

  private RegionFitter(
      List<PlacementRule> rules,
      List<Peer> peers,
      long leaderStore,
      LongFunction<@Nullable StoreInfo> storeOf) {
    this.rules = rules;
    this.peers = peers;
    this.leaderStore = leaderStore;
    this.stores = new StoreInfo[peers.size()];
    for (int i = 0; i < stores.length; i++) {
      stores[i] = storeOf.apply(peers.get(i).getStoreId());
    }
    this.taken = new boolean[peers.size()];
    this.best = new RuleFit[rules.size()];
  }

  /** Fits the region's current peers. */
  public static RegionFit fit(List<PlacementRule> rules, RegionInfo region, ClusterImage image) {
    List<Peer> peers = region.peers();
    for (Peer peer : region.peers()) {
      if (!image.isHealthy(region, peer)) {
        peers = new ArrayList<>(region.peers());
        peers.sort(Comparator.comparingInt(candidate -> healthRank(image, region, candidate)));
        break;
      }
    }
    return fit(rules, peers, region.leaderStoreId(), image::store);
  }

  private static int healthRank(ClusterImage image, RegionInfo region, Peer peer) {
    return image.isLost(region, peer) ? 2 : region.isPending(peer.getId()) ? 1 : 0;
  }

  /**
   * @param peers the peers in order of preference
   * @param leaderStore the leader's store, or 0 for none
   */
  public static RegionFit fit(
      List<PlacementRule> rules,
      List<Peer> peers,
      long leaderStore,
      LongFunction<@Nullable StoreInfo> storeOf) {
    if (rules.isEmpty()) {
      return new RegionFit(List.of(), List.of());
    }
    RegionFitter search = new RegionFitter(rules, peers, leaderStore, storeOf);
    search.fitFrom(0);
    return search.result();
  }

  private RegionFit result() {
    List<RuleFit> fits = new ArrayList<>(rules.size());
    List<Peer> orphans = new ArrayList<>(peers);
    for (int i = 0; i < best.length; i++) {
      RuleFit fit = best[i];
      if (fit == null) {
        throw new IllegalStateException("no fit was tried for " + rules.get(i));
      }
      fits.add(fit);
      orphans.removeAll(fit.peers());
    }
    return new RegionFit(fits, orphans);
  }

  /**
   * Assigns the unassigned peers to the rules starting at index {@code first}. Returns whether the
   * best fit improved.
   */
  private boolean fitFrom(int first) {
    boolean improved = false;
    int[] candidates = new int[peers.size()];
    // Only a rule that takes a peer recurses, so the depth does not grow with the number of rules.
    for (int index = first; index < rules.size(); index++) {
      PlacementRule rule = rules.get(index);
      int count = 0;
      for (int i = 0; i < candidates.length; i++) {
        StoreInfo store = stores[i];
        if (!taken[i] && store != null && rule.matchesStore(store)) {
          candidates[count++] = i;
        }
      }
      int[] chosen = new int[Math.min(count, rule.count())];
      if (chosen.length > 0) {
        return choose(index, candidates, count, 0, chosen, 0) || improved;
      }
      RuleFit empty = fitOf(rule, chosen);
      RuleFit known = best[index];
      if (known == null) {
        best[index] = empty;
        improved = true;
      } else if (empty.compareTo(known) < 0) {
        break;
      }
    }
    return improved;
  }

  private boolean choose(
      int index, int[] candidates, int count, int from, int[] chosen, int filled) {
    if (filled == chosen.length) {
      return tryAssignment(index, chosen);
    }
    boolean improved = false;
    for (int i = from; i <= count - (chosen.length - filled); i++) {
      chosen[filled] = candidates[i];
      taken[candidates[i]] = true;
      improved |= choose(index, candidates, count, i + 1, chosen, filled + 1);
      taken[candidates[i]] = false;
    }
    return improved;
  }

  private boolean tryAssignment(int index, int[] chosen) {
    RuleFit fit = fitOf(rules.get(index), chosen);
    RuleFit known = best[index];
    int order = known == null ? 1 : fit.compareTo(known);
    if (order < 0) {
      return false;
    }
    if (order == 0) {
      if (fitFrom(index + 1)) {
        best[index] = fit;
        return true;
      }
      return false;
    }
    best[index] = fit;
    for (int i = index + 1; i < best.length; i++) {
      best[i] = null;
    }
    fitFrom(index + 1);
    return true;
  }

  private RuleFit fitOf(PlacementRule rule, int[] chosen) {
    List<Peer> assigned = new ArrayList<>(chosen.length);
    List<Peer> misfits = new ArrayList<>(0);
    for (int i : chosen) {
      Peer peer = peers.get(i);
      assigned.add(peer);
      if (!rule.role().isMetBy(RegionInfo.isLearner(peer), peer.getStoreId() == leaderStore)) {
        misfits.add(peer);
      }
    }
    return new RuleFit(rule, assigned, misfits, isolation(rule, chosen));
  }

  private double isolation(PlacementRule rule, int[] chosen) {
    double sum = 0;
    if (!rule.locationLabels().isEmpty()) {
      for (int i = 0; i < chosen.length; i++) {
        StoreInfo a = stores[chosen[i]];
        for (int j = i + 1; a != null && j < chosen.length; j++) {
          StoreInfo b = stores[chosen[j]];
          sum += b == null ? 0 : Locations.distance(rule.locationLabels(), a, b);
        }
      }
    }
    return sum;
  }
}
