package io.rutile.store.region;

import io.rutile.raft.core.LeaderLease;
import java.util.function.BooleanSupplier;

/**
 * The state of a peer that readers need, published by its store loop on every change. It
 * corresponds to TiKV's {@code ReadDelegate}. Immutable except for its last three components.
 *
 * @param leader whether the peer leads the region in {@code term}
 * @param rangeChanging whether a split or merge is in progress. Another region may accept writes to
 *     these keys before this peer applies the change, so lease reads are suspended
 * @param leaderId the known leader, or 0
 * @param appliedTerm the term of the last applied entry. A leader reads locally only once it has
 *     applied an entry of its own term, and hence all earlier committed entries
 * @param maxTsSynced whether max_ts has been synced with PD since the peer became leader
 * @param flashbackStartTs the start_ts of the flashback in progress, or 0. During a flashback,
 *     ordinary reads at or above that timestamp are rejected
 * @param safeTs the highest timestamp at which stale reads may be served
 * @param applyPaused see {@link RegionHandle#isApplyPaused}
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
    SafeTs safeTs,
    BooleanSupplier applyPaused) {

  /** Whether this peer leads, and has applied all entries of earlier terms. */
  public boolean isEstablishedLeader() {
    return leader && appliedTerm == term;
  }

  /**
   * Whether this peer is the only writer of its range until another leader is elected: it is an
   * established leader, apply is not paused, and no split or merge is in progress.
   */
  public boolean ownsRange() {
    return isEstablishedLeader() && !rangeChanging && !applyPaused.getAsBoolean();
  }

  /** Whether a read at {@code nowNanos} can be served without ReadIndex. */
  public boolean hasLeaseAt(long nowNanos) {
    return ownsRange() && lease.isValidAt(nowNanos);
  }
}
