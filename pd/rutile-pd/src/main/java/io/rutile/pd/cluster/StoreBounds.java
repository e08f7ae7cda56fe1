package io.rutile.pd.cluster;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.text.Texts;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.Store;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of stores and labels, since store records are exempt from PD's space quota.
 * Only growth is rejected, so a store that is already registered can always restart.
 */
public final class StoreBounds {
  /** Allows one store per 512 KiB of heap, and at least 256. */
  public static final long MAX_STORES = Math.max(256, Share.PD_METADATA.bytes() / (128 << 10));

  static final int MAX_LABELS = 64;

  private StoreBounds() {}

  /**
   * @param registered the number of stores, including tombstones
   * @throws ClusterException if the store would exceed a limit
   */
  static void check(Store store, @Nullable StoreInfo known, int registered) {
    if (known == null && registered >= MAX_STORES) {
      throw ClusterException.unknown(
          Texts.format(
              "too many stores: the limit is %d; run `rutile pd-ctl store remove-tombstone` or increase"
                  + " PD's heap",
              MAX_STORES));
    }
    int labels = store.getLabelsCount();
    if (labels > MAX_LABELS && (known == null || labels > known.meta().getLabelsCount())) {
      throw ClusterException.unknown(
          Texts.format(
              "too many labels on store %d: %d, the limit is %d",
              store.getId(), labels, MAX_LABELS));
    }
  }
}
