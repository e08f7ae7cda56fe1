package io.rutile.pd.monitor;

import io.rutile.pd.core.StoreInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The store start times and GC progress that the health monitor last observed. They are persisted,
 * so that the next PD leader notices what changed while there was no leader, and reports nothing
 * twice.
 *
 * @param storeStarts the start time of each store by ID, in Unix seconds
 * @param garbageSinceMillis the time of the first transactional write since the GC safe point last
 *     advanced, or 0 if there was none
 */
record Baseline(Map<Long, Long> storeStarts, long safePointMillis, long garbageSinceMillis) {
  static final String KEY = StoredLog.ROOT + "baseline";
  static final Baseline NONE = new Baseline(Map.of(), 0, 0);

  Baseline {
    storeStarts = Map.copyOf(storeStarts);
  }

  /**
   * Returns the baseline after a new observation.
   *
   * @param hasNewWrites whether a transaction has written since the previous observation
   */
  Baseline next(
      List<StoreInfo> stores, long newSafePointMillis, boolean hasNewWrites, long nowMillis) {
    long since = newSafePointMillis == safePointMillis ? garbageSinceMillis : 0;
    return new Baseline(
        stores.stream()
            .collect(Collectors.toMap(StoreInfo::id, store -> store.meta().getStartTimestamp())),
        newSafePointMillis,
        since == 0 && hasNewWrites ? nowMillis : since);
  }

  /** Returns events for the stores that have started or been removed since this baseline. */
  List<Event> storeEvents(List<StoreInfo> stores, long nowMillis) {
    List<Event> events = new ArrayList<>();
    for (StoreInfo store : stores) {
      Long known = storeStarts.get(store.id());
      long started = store.meta().getStartTimestamp();
      if (known == null || known != started) {
        String name = "Store " + store.id() + " (" + store.meta().getAddress() + ")";
        events.add(
            new Event(
                started == 0 ? nowMillis : started * 1000,
                "start",
                name + (known == null ? " started" : " restarted")));
      }
    }
    storeStarts.keySet().stream()
        .filter(id -> stores.stream().noneMatch(store -> store.id() == id))
        .forEach(id -> events.add(new Event(nowMillis, "removal", "Store " + id + " was removed")));
    return events;
  }
}
