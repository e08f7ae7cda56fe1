package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;

/** Evicts leaders from stores that are shutting down. */
public final class EvictStoppingStoreScheduler implements Scheduler {
  static final String NAME = "evict-stopping-store-scheduler";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public boolean rejectsLeaders(StoreInfo store) {
    return store.stats().getIsStopping();
  }

  @Override
  public Proposal propose(Planning planning) {
    return LeaderEviction.propose(planning, "evict-stopping-store", this::rejectsLeaders);
  }
}
