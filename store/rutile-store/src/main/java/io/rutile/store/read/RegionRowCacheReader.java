package io.rutile.store.read;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.CachedRows;
import io.rutile.engine.api.Cf;
import io.rutile.region.RowCacheReader;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionBuckets;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionLoad;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one region's rows from the row cache, under its leader's lease. As with snapshots, the
 * {@link ReadView} and its lease are checked after the read. Reads are counted for the region
 * heartbeat. Owned by one thread.
 */
public final class RegionRowCacheReader implements RowCacheReader {
  private final CachedRows rows;
  private final RegionHandle handle;
  private final ReadView view;
  private final BooleanSupplier isLeaseValid;
  private final @Nullable KeySampler sampler;
  private long readKeys;
  private long readBytes;
  private byte[] lastKey = Bytes.EMPTY;

  /**
   * Creates a reader.
   *
   * @param isLeaseValid whether {@code view} is still current and its lease still valid; a replaced
   *     view may have lost keys to another region
   */
  public RegionRowCacheReader(
      CachedRows rows, RegionHandle handle, ReadView view, BooleanSupplier isLeaseValid) {
    this.rows = rows;
    this.handle = handle;
    this.view = view;
    this.isLeaseValid = isLeaseValid;
    this.sampler = handle.load().shouldSample() ? new KeySampler() : null;
  }

  @Override
  public @Nullable CachedRow find(Cf cf, byte[] encodedKey) {
    if (!view.image().contains(encodedKey)) {
      return null;
    }
    CachedRow row = rows.find(cf, encodedKey);
    if (row != null) {
      readKeys++;
      lastKey = encodedKey;
      if (sampler != null) {
        sampler.add(1, () -> encodedKey);
      }
      readBytes += encodedKey.length + row.value().length;
    }
    return row;
  }

  @Override
  public boolean validate() {
    if (!isLeaseValid.getAsBoolean()) {
      return false;
    }
    if (readKeys > 0) {
      RegionLoad load = handle.load();
      load.onGets(readKeys, readKeys, readBytes);
      RegionBuckets buckets = handle.buckets();
      if (buckets != null) {
        buckets.onRead(lastKey, lastKey, readKeys, readKeys, readBytes);
      }
      load.advanceSampling((int) readKeys - 1);
      if (sampler != null) {
        load.sample(sampler.asGets());
      }
    }
    return true;
  }
}
