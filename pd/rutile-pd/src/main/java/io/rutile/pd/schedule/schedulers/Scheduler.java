package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Looks at the whole cluster and proposes what evens it out. Settings never change. */
public interface Scheduler {
  /** PD's name, for example {@code balance-leader-scheduler}. */
  String name();

  Proposal propose(Planning planning);

  /** Whether it moves the region's leader away from the store. */
  default boolean evicts(StoreInfo store, RegionInfo region) {
    return shuns(store);
  }

  /** Whether it compares stores, which is misleading until every region has reported. */
  default boolean balances() {
    return false;
  }

  /** Whether it also needs the sizes of all regions. */
  default boolean balancesSizes(ScheduleConfig config) {
    return false;
  }

  /** What an administrator set, in PD's JSON; empty when there is nothing to set. */
  default Map<String, Object> settings() {
    return Map.of();
  }

  /**
   * What it goes on with, when it has found something out that another leader of PD is to know.
   * These settings are kept, and a scheduler with them takes this one's place.
   *
   * @return null when there is nothing new
   */
  default @Nullable Map<String, Object> learnt(long wallMillis) {
    return null;
  }

  /** Whether, as long as this scheduler exists, nobody may bring leaders to the store. */
  default boolean shuns(StoreInfo store) {
    return false;
  }

  /** Whether, as long as this scheduler exists, nobody may take leaders from the store. */
  default boolean keeps(StoreInfo store) {
    return false;
  }

  /** Whether, as long as this scheduler exists, balancing may not move hot regions. */
  default boolean pinsHotRegions() {
    return false;
  }
}
