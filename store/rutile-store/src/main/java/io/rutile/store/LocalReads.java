package io.rutile.store;

import io.rutile.engine.api.CachedRows;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.RowCacheReader;
import io.rutile.store.peer.api.RequestChecks;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.read.RegionRowCacheReader;
import io.rutile.store.read.StoreRegionSnapshot;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionHandle;
import org.jspecify.annotations.Nullable;

/**
 * Serves lease reads on leaders and stale reads on any replica, without going through the store
 * loop. Thread-safe.
 */
final class LocalReads {
  private final StoreContext store;
  private final @Nullable CachedRows rowCache;

  LocalReads(StoreContext store, @Nullable CachedRows rowCache) {
    this.store = store;
    this.rowCache = rowCache;
  }

  @Nullable RowCacheReader rowCacheReader(RegionContext context) {
    CachedRows cache = rowCache;
    if (cache == null || RequestChecks.checkStore(context.proto(), store.storeId()) != null) {
      return null;
    }
    RegionHandle handle = store.directory().handle(context.regionId());
    ReadView view = handle == null ? null : handle.view();
    if (handle == null
        || view == null
        || view.flashbackStartTs() != 0
        || !matches(view, context)
        || !view.hasLeaseAt(now())) {
      return null;
    }
    return new RegionRowCacheReader(
        cache,
        handle,
        view,
        () -> {
          boolean leased = handle.view() == view && view.hasLeaseAt(now());
          if (leased) {
            store.metrics().reads().recordLocalRead();
          }
          return leased;
        });
  }

  /**
   * Returns a snapshot if the read can be served locally, otherwise null. Checks the lease after
   * taking the snapshot. Otherwise the thread could pause in between and return data that another
   * leader has since overwritten. The {@link ReadView} is rechecked too, since a Raft snapshot or a
   * flashback may have replaced the data.
   */
  @Nullable RegionSnapshot snapshot(
      RegionHandle handle, RegionContext context, ReadGuard guard, long startNanos) {
    ReadView view = handle.view();
    if (view == null || !matches(view, context)) {
      return null;
    }
    boolean stale =
        guard instanceof ReadGuard.Stale staleRead
            && Long.compareUnsigned(staleRead.readTs(), view.safeTs().get()) <= 0;
    if (!stale && (guard instanceof ReadGuard.Stale || !view.hasLeaseAt(startNanos))) {
      return null;
    }
    long version = handle.appliedIndex();
    EngineSnapshot data = store.engine().snapshot();
    long endNanos = now();
    if (handle.view() != view || (!stale && !view.hasLeaseAt(endNanos))) {
      data.close();
      return null;
    }
    store.metrics().recordLocalRead(startNanos, endNanos);
    return new StoreRegionSnapshot(data, handle, view, version);
  }

  /** Why a region cannot be read locally, as TiKV's metric label. */
  static String rejectReason(@Nullable ReadView view, RegionContext context, boolean stale) {
    if (view == null) {
      return "no_region";
    }
    if (!matches(view, context)) {
      return "epoch";
    }
    if (stale) {
      return "safe_ts";
    }
    return view.leader() ? "lease_expire" : "no_lease";
  }

  private static boolean matches(ReadView view, RegionContext context) {
    Context proto = context.proto();
    return proto.getPeer().getId() == view.image().self().getId()
        && proto.hasRegionEpoch()
        && proto.getRegionEpoch().getVersion() == view.image().version()
        && (context.term() == 0 || view.term() <= context.term() + 1);
  }

  private long now() {
    return store.clock().monotonicNanos();
  }
}
