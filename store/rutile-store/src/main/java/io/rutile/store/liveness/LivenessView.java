package io.rutile.store.liveness;

import io.rutile.raft.core.LeaseBound;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * A snapshot of what {@link StoreLiveness} knows about this store's neighbors, the stores that
 * share regions with it. A neighbor's <em>support</em> is its time-limited promise not to declare
 * this store's leaders failed, and each uninterrupted period of support has its own epoch.
 *
 * <p>Immutable, except that the deadline of each {@link #bound} advances. A new view is published
 * only when something else changes, so readers can compare views by identity.
 */
public final class LivenessView {
  /** The state of a neighbor's support for this store. */
  public enum State {
    /** The neighbor is newly discovered, and has not had time to respond. */
    PENDING,
    /** The neighbor does not use store liveness: it is TiKV, an earlier release, or has it off. */
    LEGACY,
    /** The neighbor supports this store. */
    SUPPORTING,
    /** The neighbor gives no support, and no round trip has succeeded for the liveness timeout. */
    DOWN
  }

  /**
   * The published status of one neighbor.
   *
   * @param late whether the neighbor has been silent for longer than both the timeout and its grace
   *     period, in any state
   * @param heldEpoch the epoch of the neighbor's current or last support for this store, or 0
   * @param grantedEpoch the epoch of this store's support for the neighbor, or 0
   * @param suspects the stores whose leaders the neighbor considers failed
   * @param downSinceNanos the time of the last round trip, if the neighbor is down
   */
  record NeighborStatus(
      State state,
      boolean late,
      long heldEpoch,
      LeaseBound bound,
      long grantedEpoch,
      boolean unfit,
      List<Long> suspects,
      long downSinceNanos) {}

  private static final NeighborStatus UNKNOWN_STORE =
      new NeighborStatus(State.PENDING, false, 0, new LeaseBound(), 0, false, List.of(), 0);

  private final long incarnation;
  private final Long2ObjectHashMap<NeighborStatus> neighbors;
  private final boolean standingDown;

  LivenessView(
      long incarnation, Long2ObjectHashMap<NeighborStatus> neighbors, boolean standingDown) {
    this.incarnation = incarnation;
    this.neighbors = neighbors;
    this.standingDown = standingDown;
  }

  NeighborStatus of(long storeId) {
    return neighbors.getOrDefault(storeId, UNKNOWN_STORE);
  }

  boolean hasSameStatuses(Long2ObjectHashMap<NeighborStatus> statuses) {
    return neighbors.equals(statuses);
  }

  boolean contains(long storeId) {
    return neighbors.containsKey(storeId);
  }

  /**
   * Returns the expiry of a store's support. The bound ends permanently when that support is lost
   * or changes epoch.
   */
  public LeaseBound bound(long storeId) {
    return of(storeId).bound();
  }

  /**
   * Whether a store loop is blocked, as by a hung disk, and this store is giving up its leaders.
   */
  public boolean isStandingDown() {
    return standingDown;
  }

  public State state(long storeId) {
    return of(storeId).state();
  }

  /**
   * The epoch of a store's support for this store, which local leaders include in their messages to
   * it; 0 for none.
   */
  public long heldEpoch(long storeId) {
    return of(storeId).heldEpoch();
  }

  /** Whether this process granted the epoch, and so will notice if the supported store fails. */
  public boolean hasGranted(long epoch) {
    return SupportEpochs.isIssuedBy(incarnation, epoch);
  }

  /** Whether no lease on {@code storeId} can rely on the epoch any more. */
  public boolean hasWithdrawn(long storeId, long epoch) {
    return hasGranted(epoch) && of(storeId).grantedEpoch() != epoch;
  }

  /** Whether a store is reachable in both directions, and none of its store loops is blocked. */
  public boolean canVote(long storeId) {
    NeighborStatus status = of(storeId);
    return status.state() == State.SUPPORTING && !status.late() && !status.unfit();
  }

  public boolean isUnfit(long storeId) {
    return of(storeId).unfit();
  }

  /** Whether {@code storeId} reports that it considers the leaders on {@code suspectId} failed. */
  public boolean suspects(long storeId, long suspectId) {
    return of(storeId).suspects().contains(suspectId);
  }

  /** Returns how long the store has been {@link State#DOWN}, or zero if it is not. */
  public Duration downFor(long storeId, long nowNanos) {
    NeighborStatus status = of(storeId);
    return status.state() == State.DOWN
        ? Duration.ofNanos(nowNanos - status.downSinceNanos())
        : Duration.ZERO;
  }

  public Set<Long> downStores() {
    Set<Long> down = new TreeSet<>();
    neighbors.forEachLong((storeId, status) -> {
      if (status.state() == State.DOWN) {
        down.add(storeId);
      }
    });
    return down;
  }
}
