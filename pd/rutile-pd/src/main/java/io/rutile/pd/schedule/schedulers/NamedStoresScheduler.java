package io.rutile.pd.schedule.schedulers;

import java.util.Map;

/** The base of schedulers that apply to a configured set of stores. */
abstract sealed class NamedStoresScheduler implements Scheduler
    permits EvictLeaderScheduler, GrantLeaderScheduler {
  private final String name;

  /** The stores, each with its key ranges. */
  final StoreRanges stores;

  NamedStoresScheduler(String name, Map<String, ?> settings) {
    this.name = name;
    this.stores = StoreRanges.parse(settings);
  }

  @Override
  public final String name() {
    return name;
  }

  @Override
  public Map<String, Object> settings() {
    return stores.toJson();
  }
}
