package io.rutile.pd.schedule.placement;

import io.rutile.proto.metapb.Peer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The assignment of a region's peers to its placement rules.
 *
 * @param ruleFits one per rule, in order; empty if no rules apply, as while the region spans a rule
 *     boundary
 * @param orphans the peers that no rule needs
 */
public record RegionFit(List<RuleFit> ruleFits, List<Peer> orphans) {
  public boolean isSatisfied() {
    return !ruleFits.isEmpty()
        && orphans.isEmpty()
        && ruleFits.stream().allMatch(RuleFit::isSatisfied);
  }

  /** The fit of the rule to which the peer is assigned, or null for an orphan. */
  public @Nullable RuleFit of(long peerId) {
    for (RuleFit fit : ruleFits) {
      for (Peer peer : fit.peers()) {
        if (peer.getId() == peerId) {
          return fit;
        }
      }
    }
    return null;
  }

  /** Positive if this fit is better. Both must be for the same rules. */
  public int compareTo(RegionFit other) {
    for (int i = 0; i < Math.min(ruleFits.size(), other.ruleFits.size()); i++) {
      int order = ruleFits.get(i).compareTo(other.ruleFits.get(i));
      if (order != 0) {
        return order;
      }
    }
    return Integer.compare(other.orphans.size(), orphans.size());
  }
}
