package io.rutile.store.region;

import io.rutile.raft.core.LeaderLease;

/**
 * A peer as readers see it, published by its store loop whenever one of these facts changes.
 * Immutable but for the lease, which has its own rules.
 *
 * @param leader whether the peer leads the region in {@code term}
 * @param rangeChanging whether a split or merge is under way, after which others may write to keys
 *     of this region while the peer does not know yet: until then it reads nothing on its own
 * @param leaderId the leader it knows of, 0 for none
 * @param appliedTerm term of the newest applied entry: a leader reads locally only once an entry of
 *     its own term is applied, for then everything committed before it is
 * @param maxTsSynced whether max_ts was brought up to the oracle since the peer began to lead
 * @param flashbackStartTs start_ts of a running flashback, which alone may read; 0 when there is
 *     none
 * @param safeTs what stale reads may count on
 */
public record ReadView(
    RegionImage image,
    boolean leader,
    boolean rangeChanging,
    long term,
    long leaderId,
    long appliedTerm,
    boolean maxTsSynced,
    long flashbackStartTs,
    LeaderLease lease,
    SafeTs safeTs) {

  /**
   * Whether the region's keys are this leader's alone, as long as nobody else is elected: all that
   * earlier leaders left is applied, and no other region is about to take keys over.
   */
  public boolean ownsRange() {
    return leader && !rangeChanging && appliedTerm == term;
  }

  /** Whether a read at {@code nowNanos} needs no word with the group. */
  public boolean leasedAt(long nowNanos) {
    return ownsRange() && lease.validAt(nowNanos);
  }
}
