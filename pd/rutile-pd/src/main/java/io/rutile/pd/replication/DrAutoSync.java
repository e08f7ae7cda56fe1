package io.rutile.pd.replication;

import io.rutile.pd.config.DrAutoSyncConfig;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The DR auto-sync state machine, as a pure function.
 *
 * <ul>
 *   <li>sync: a commit needs both data centers. If one fails and a majority remains, the next state
 *       is async_wait. If all of a region's voters in one data center are corrupt, the next state
 *       is sync_recover, because async would prevent a replacement replica in that data center.
 *   <li>async_wait: once all surviving stores have acknowledged this state, the next state is
 *       async.
 *   <li>async: a commit needs only a majority. Once both data centers are back, the next state is
 *       sync_recover.
 *   <li>sync_recover: new commits need both data centers again. Once all stores have acknowledged
 *       this state and every region has then caught up, the next state is sync.
 * </ul>
 */
final class DrAutoSync {
  private DrAutoSync() {}

  /**
   * A state transition.
   *
   * @param stores the stores that continue without the other data center
   */
  record Change(DRAutoSyncState state, List<Long> stores) {}

  /**
   * The inputs of a decision.
   *
   * @param reported the state that each store last reported
   * @param allRecovered whether every region has caught up under the current state ID
   */
  record Inputs(
      SiteView sites,
      Map<Long, StoreDRAutoSyncStatus> reported,
      boolean allRecovered,
      long wallMillis) {}

  /** Returns the next transition, or null for none. */
  static @Nullable Change next(DrState current, DrAutoSyncConfig config, Inputs inputs) {
    SiteView sites = inputs.sites();
    boolean canSync = sites.canSync(config);
    List<Long> survivors = sites.survivors();
    return switch (current.state()) {
      case SYNC -> {
        if (canSync) {
          yield sites.hasCorruptSite() ? new Change(DRAutoSyncState.SYNC_RECOVER, List.of()) : null;
        }
        yield sites.hasMajority(config) ? new Change(DRAutoSyncState.ASYNC_WAIT, survivors) : null;
      }
      case ASYNC_WAIT -> {
        if (canSync) {
          yield new Change(
              sites.hasCorruptSite() ? DRAutoSyncState.SYNC_RECOVER : DRAutoSyncState.SYNC,
              List.of());
        }
        if (!survivors.equals(current.availableStores())) {
          yield new Change(DRAutoSyncState.ASYNC_WAIT, survivors);
        }
        yield allAcknowledged(survivors, current, inputs.reported())
            ? new Change(DRAutoSyncState.ASYNC, survivors)
            : null;
      }
      case ASYNC -> {
        if (canSync) {
          long asyncMillis = inputs.wallMillis() - current.sinceMillis();
          yield asyncMillis >= config.waitRecoverTimeout().toMillis()
              ? new Change(DRAutoSyncState.SYNC_RECOVER, List.of())
              : null;
        }
        yield !survivors.equals(current.availableStores())
                && allAcknowledged(survivors, current, inputs.reported())
            ? new Change(DRAutoSyncState.ASYNC, survivors)
            : null;
      }
      case SYNC_RECOVER -> {
        if (!canSync) {
          yield sites.hasMajority(config) ? new Change(DRAutoSyncState.ASYNC, survivors) : null;
        }
        yield inputs.allRecovered() ? new Change(DRAutoSyncState.SYNC, List.of()) : null;
      }
      case UNRECOGNIZED -> throw new IllegalArgumentException("state " + current.state());
    };
  }

  /** Whether all these stores have acknowledged the state. */
  static boolean allAcknowledged(
      List<Long> stores, DrState current, Map<Long, StoreDRAutoSyncStatus> reported) {
    for (long store : stores) {
      StoreDRAutoSyncStatus status = reported.get(store);
      if (status == null
          || status.getState() != current.state()
          || status.getStateId() != current.stateId()) {
        return false;
      }
    }
    return !stores.isEmpty();
  }
}
