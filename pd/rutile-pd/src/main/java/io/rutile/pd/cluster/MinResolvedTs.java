package io.rutile.pd.cluster;

import io.rutile.meta.MetaKv;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's minimum resolved ts, below which all locks are resolved. It never decreases. Each
 * store reports its own minimum, and only stores with region leaders count: a store without leaders
 * has nothing to report, so its last value would hold the cluster's minimum back. Thread-safe.
 */
public final class MinResolvedTs {
  /** The maximum unsigned value, reported for a store that does not affect the minimum. */
  public static final long UNBOUNDED = -1;

  private final MetaKv meta;
  private final String path;
  private final Map<Long, Long> byStore = new ConcurrentHashMap<>();
  private volatile long clusterMinimum;
  private volatile boolean regionMapComplete;

  /** The monotonic time of the last update. Owned by the thread that calls {@link #persist}. */
  private @Nullable Long updatedNanos;

  MinResolvedTs(MetaKv meta, String path) {
    this.meta = meta.exempt();
    this.path = path;
    String saved = meta.getString(path);
    this.clusterMinimum = saved == null ? 0 : Long.parseUnsignedLong(saved, 16);
  }

  public void report(long storeId, long ts) {
    byStore.put(storeId, ts);
  }

  /** The store's last reported value, or 0. */
  public long ofStore(long storeId) {
    return byStore.getOrDefault(storeId, 0L);
  }

  /** Each store's last reported value, or {@link #UNBOUNDED} for a store that does not count. */
  public Map<Long, Long> ofStores(Collection<Long> ids, ClusterImage image) {
    Map<Long, Long> result = new TreeMap<>();
    for (long id : ids) {
      StoreInfo store = image.store(id);
      result.put(id, store != null && affectsMinimum(store, image) ? ofStore(id) : UNBOUNDED);
    }
    return result;
  }

  /**
   * Whether the store contributes to the minimum. After a PD leader change, region leaders are
   * unknown until PD's region map is complete, so until then every store that may hold regions
   * contributes.
   */
  private boolean affectsMinimum(StoreInfo store, ClusterImage image) {
    boolean mayHaveLeaders =
        isRegionMapComplete(image)
            ? image.regions().onStore(store.id()).leaderCount() > 0
            : !image.isDrained(store);
    return !store.isRemoved() && !store.isTiFlash() && mayHaveLeaders;
  }

  /** Whether the region map is complete. Once it is, the result is cached. */
  private boolean isRegionMapComplete(ClusterImage image) {
    regionMapComplete =
        image.regions().size() > 0 && (regionMapComplete || image.regions().isComplete());
    return regionMapComplete;
  }

  /** The cluster's minimum, or 0 until every store that counts has reported for the first time. */
  public long clusterMinimum() {
    return clusterMinimum;
  }

  /** Updates and persists the minimum once per interval, or never if the interval is 0. */
  void persist(ClusterImage image, long nowNanos) {
    Duration interval = image.config().pdServer().minResolvedTsPersistenceInterval().duration();
    if (interval.isZero()
        || (updatedNanos != null && nowNanos - updatedNanos < interval.toNanos())) {
      return;
    }
    updatedNanos = nowNanos;
    long lowest = Long.MAX_VALUE;
    for (StoreInfo store : image.liveStores()) {
      if (affectsMinimum(store, image)) {
        lowest = Math.min(lowest, ofStore(store.id()));
      }
    }
    if (lowest != Long.MAX_VALUE && lowest > clusterMinimum) {
      meta.put(path, Long.toUnsignedString(lowest, 16));
      clusterMinimum = lowest;
    }
  }
}
