package io.rutile.pd.schedule.schedulers;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A scheduler's stores, each with its key ranges, as stored in PD's JSON. Immutable. */
final class StoreRanges {
  private static final String FIELD = "store-id-ranges";

  private final Map<Long, KeyRanges> stores;

  private StoreRanges(Map<Long, KeyRanges> stores) {
    this.stores = new TreeMap<>(stores);
  }

  static StoreRanges parse(Map<String, ?> settings) {
    Map<Long, KeyRanges> stores = new TreeMap<>();
    if (settings.get(FIELD) instanceof Map<?, ?> ranges) {
      ranges.forEach((store, range) ->
          stores.put(Long.parseLong(String.valueOf(store)), KeyRanges.parse(range)));
    }
    return new StoreRanges(stores);
  }

  Map<String, Object> toJson() {
    Map<String, Object> ranges = new LinkedHashMap<>();
    stores.forEach((store, range) -> ranges.put(String.valueOf(store), range.toJson()));
    return Map.of(FIELD, ranges);
  }

  Set<Long> ids() {
    return stores.keySet();
  }

  boolean contains(long store) {
    return stores.containsKey(store);
  }

  KeyRanges of(long store) {
    return stores.getOrDefault(store, KeyRanges.ALL);
  }

  StoreRanges with(long store, KeyRanges ranges) {
    Map<Long, KeyRanges> changed = new TreeMap<>(stores);
    changed.put(store, ranges);
    return new StoreRanges(changed);
  }

  StoreRanges without(long store) {
    Map<Long, KeyRanges> changed = new TreeMap<>(stores);
    changed.remove(store);
    return new StoreRanges(changed);
  }
}
