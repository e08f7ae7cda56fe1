package io.rutile.pd.schedule.schedulers;

import java.util.Map;

/** What schedulers for stores that an administrator names have in common. */
abstract sealed class NamedStoresScheduler implements Scheduler
    permits EvictLeaderScheduler, GrantLeaderScheduler {
  private final String name;

  /** The stores, with the keys that are meant on each. */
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
  public final Map<String, Object> settings() {
    return stores.toJson();
  }
}
