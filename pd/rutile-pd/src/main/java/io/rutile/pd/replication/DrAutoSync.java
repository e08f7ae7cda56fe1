package io.rutile.pd.replication;

import io.rutile.pd.config.DrAutoSyncConfig;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * When replication between two data centres changes its state.
 *
 * <ul>
 *   <li>sync: a commit needs both. When one of them fails and a majority is still there:
 *       async_wait. When one has only corrupt voters of a region: sync_recover, since async would
 *       keep the new replica from it.
 *   <li>async_wait: the stores that go on alone learn of it; when all have said so: async.
 *   <li>async: a commit needs a majority. When both data centres are there again: sync_recover.
 *   <li>sync_recover: new commits need both again; when every region has caught up, since all
 *       stores knew of this state: sync.
 * </ul>
 *
 * A function: nothing is kept here.
 */
final class DrAutoSync {
  private DrAutoSync() {}

  /**
   * A change.
   *
   * @param stores the stores that go on alone
   */
  record Change(DRAutoSyncState state, List<Long> stores) {}

  /**
   * What there is to decide from.
   *
   * @param reported what stores said of themselves, by store
   * @param allRecovered whether every region has caught up under the present state id
   */
  record Facts(
      SiteView sites,
      Map<Long, StoreDRAutoSyncStatus> reported,
      boolean allRecovered,
      long wallMillis) {}

  /** The next state, null to stay. */
  static @Nullable Change next(DrState now, DrAutoSyncConfig config, Facts facts) {
    SiteView sites = facts.sites();
    boolean canSync = sites.canSync(config);
    List<Long> survivors = sites.survivors();
    return switch (now.state()) {
      case SYNC -> {
        if (canSync) {
          yield sites.corruptCopy() ? new Change(DRAutoSyncState.SYNC_RECOVER, List.of()) : null;
        }
        yield sites.hasMajority(config) ? new Change(DRAutoSyncState.ASYNC_WAIT, survivors) : null;
      }
      case ASYNC_WAIT -> {
        if (canSync) {
          yield new Change(
              sites.corruptCopy() ? DRAutoSyncState.SYNC_RECOVER : DRAutoSyncState.SYNC, List.of());
        }
        if (!survivors.equals(now.availableStores())) {
          yield new Change(DRAutoSyncState.ASYNC_WAIT, survivors);
        }
        yield allKnow(survivors, now, facts.reported())
            ? new Change(DRAutoSyncState.ASYNC, survivors)
            : null;
      }
      case ASYNC -> {
        if (canSync) {
          long asyncMillis = facts.wallMillis() - now.sinceMillis();
          yield asyncMillis >= config.waitRecoverTimeout().toMillis()
              ? new Change(DRAutoSyncState.SYNC_RECOVER, List.of())
              : null;
        }
        yield !survivors.equals(now.availableStores()) && allKnow(survivors, now, facts.reported())
            ? new Change(DRAutoSyncState.ASYNC, survivors)
            : null;
      }
      case SYNC_RECOVER -> {
        if (!canSync) {
          yield sites.hasMajority(config) ? new Change(DRAutoSyncState.ASYNC, survivors) : null;
        }
        yield facts.allRecovered() ? new Change(DRAutoSyncState.SYNC, List.of()) : null;
      }
      case UNRECOGNIZED -> throw new IllegalArgumentException("state " + now.state());
    };
  }

  /** Whether all of these stores have said that they follow the state. */
  static boolean allKnow(
      List<Long> stores, DrState now, Map<Long, StoreDRAutoSyncStatus> reported) {
    for (long store : stores) {
      StoreDRAutoSyncStatus said = reported.get(store);
      if (said == null || said.getState() != now.state() || said.getStateId() != now.stateId()) {
        return false;
      }
    }
    return !stores.isEmpty();
  }
}
