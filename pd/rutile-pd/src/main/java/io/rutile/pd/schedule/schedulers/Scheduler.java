package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Examines the whole cluster and proposes operators. Changing a scheduler's settings replaces the
 * instance.
 */
public interface Scheduler {
  /** PD's name, for example {@code balance-leader-scheduler}. */
  String name();

  Proposal propose(Planning planning);

  /** Whether this scheduler evicts the region's leader from the store. */
  default boolean evicts(StoreInfo store, RegionInfo region) {
    return rejectsLeaders(store);
  }

  /** Whether this scheduler compares stores, and so must wait until every region has reported. */
  default boolean isBalancer() {
    return false;
  }

  /** Whether this scheduler also needs the sizes of all regions. */
  default boolean needsRegionSizes(ScheduleConfig config) {
    return false;
  }

  /** The settings in PD's JSON format; empty if it has none. */
  default Map<String, Object> settings() {
    return Map.of();
  }

  /**
   * Returns new settings if its state has changed in a way that the next PD leader needs. They are
   * persisted, and a scheduler created from them replaces this one.
   *
   * @return null if nothing has changed
   */
  default @Nullable Map<String, Object> changedSettings(long wallMillis) {
    return null;
  }

  /** Whether this scheduler forbids transferring leaders to the store, even while it is paused. */
  default boolean rejectsLeaders(StoreInfo store) {
    return false;
  }

  /**
   * Whether this scheduler forbids balancing leader transfers from the store, even while paused.
   */
  default boolean pinsLeaders(StoreInfo store) {
    return false;
  }

  /**
   * Whether this scheduler keeps the leader and region balancers from moving hot regions, even
   * while paused.
   */
  default boolean pinsHotRegions() {
    return false;
  }
}
