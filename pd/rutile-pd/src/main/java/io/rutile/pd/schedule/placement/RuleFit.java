package io.rutile.pd.schedule.placement;

import io.rutile.proto.metapb.Peer;
import java.util.List;

/**
 * The peers assigned to one placement rule.
 *
 * @param misfits the assigned peers that need a role change
 * @param isolation the peers' isolation score by the rule's location labels; higher is better
 */
public record RuleFit(PlacementRule rule, List<Peer> peers, List<Peer> misfits, double isolation) {
  public boolean isSatisfied() {
    return peers.size() == rule.count() && misfits.isEmpty();
  }

  /** Positive if this fit is better. */
  int compareTo(RuleFit other) {
    int order = Integer.compare(peers.size(), other.peers.size());
    if (order == 0) {
      order = Integer.compare(other.misfits.size(), misfits.size());
    }
    return order == 0 ? Double.compare(isolation, other.isolation) : order;
  }
}
