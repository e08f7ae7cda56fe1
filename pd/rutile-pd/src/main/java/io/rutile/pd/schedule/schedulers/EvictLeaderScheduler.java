package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.LinkedHashMap;
import java.util.Map;

/** Evicts leaders from the configured stores, and keeps them from returning. */
public final class EvictLeaderScheduler extends NamedStoresScheduler {
  static final String NAME = "evict-leader-scheduler";

  private final int batch;

  EvictLeaderScheduler(Map<String, ?> settings) {
    super(NAME, settings);
    this.batch = LeaderEviction.batch(settings);
  }

  @Override
  public Map<String, Object> settings() {
    Map<String, Object> settings = new LinkedHashMap<>(super.settings());
    settings.put(LeaderEviction.BATCH, batch);
    return settings;
  }

  @Override
  public boolean rejectsLeaders(StoreInfo store) {
    return stores.contains(store.id());
  }

  @Override
  public boolean evicts(StoreInfo store, RegionInfo region) {
    return rejectsLeaders(store) && stores.of(store.id()).covers(region);
  }

  @Override
  public Proposal propose(Planning planning) {
    return LeaderEviction.propose(
        planning, "evict-leader", this::rejectsLeaders, store -> stores.of(store.id()), batch);
  }
}
