package io.rutile.pd.cluster;

import io.rutile.meta.MetaKv;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The timestamp below which every store has resolved all locks: each store reports its own, and the
 * lowest of all stores that lead regions counts: one that leads none has nothing to report, and
 * would hold the others at what it said last. Never goes back. Safe for use by any thread.
 */
public final class MinResolvedTs {
  /** In PD's answers, the highest number: no timestamp of this store holds anybody back. */
  public static final long NOTHING = -1;

  private final MetaKv meta;
  private final String path;
  private final Map<Long, Long> byStore = new ConcurrentHashMap<>();
  private volatile long cluster;
  private volatile boolean filled;

  MinResolvedTs(MetaKv meta, String path) {
    this.meta = meta.exempt();
    this.path = path;
    String saved = meta.text(path);
    this.cluster = saved == null ? 0 : Long.parseUnsignedLong(saved, 16);
  }

  /** A store's report. */
  public void report(long storeId, long ts) {
    byStore.put(storeId, ts);
  }

  /** What the store reported last, 0 for nothing. */
  public long ofStore(long storeId) {
    return byStore.getOrDefault(storeId, 0L);
  }

  /**
   * What the named stores reported last; for one that does not count {@link #NOTHING}.
   *
   * @param ids those asked for
   */
  public Map<Long, Long> ofStores(Collection<Long> ids, ClusterImage image) {
    Map<Long, Long> found = new TreeMap<>();
    for (long id : ids) {
      StoreInfo store = image.store(id);
      found.put(id, store != null && counts(store, image) ? ofStore(id) : NOTHING);
    }
    return found;
  }

  /**
   * While the map is being filled after a change of PD's leader, nobody knows who leads what: then
   * every store counts that may hold regions.
   */
  private boolean counts(StoreInfo store, ClusterImage image) {
    boolean leads =
        isFilled(image)
            ? image.regions().onStore(store.id()).leaderCount() > 0
            : !image.isEmptied(store);
    return !store.isRemoved() && !store.isTiFlash() && leads;
  }

  /** Looks at the whole map only until it was complete once. */
  private boolean isFilled(ClusterImage image) {
    filled = image.regions().size() > 0 && (filled || image.regions().isComplete());
    return filled;
  }

  /** The cluster's, 0 while a store has not reported. */
  public long cluster() {
    return cluster;
  }

  /** Makes a new lowest timestamp durable. */
  void persist(ClusterImage image) {
    long lowest = Long.MAX_VALUE;
    for (StoreInfo store : image.liveStores()) {
      if (counts(store, image)) {
        lowest = Math.min(lowest, ofStore(store.id()));
      }
    }
    if (lowest != Long.MAX_VALUE && lowest > cluster) {
      meta.put(path, Long.toUnsignedString(lowest, 16));
      cluster = lowest;
    }
  }
}
