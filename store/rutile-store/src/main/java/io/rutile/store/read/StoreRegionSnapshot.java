package io.rutile.store.read;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DeadRanges;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.region.Buckets;
import io.rutile.region.DataPrefixCursor;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionBuckets;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.RegionLoad;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * An engine snapshot restricted to one region, with keys that lack the data prefix. Counts reads,
 * and adds them to the region's load when it is closed. Any thread may read, but concurrent reads
 * may be undercounted.
 */
public final class StoreRegionSnapshot implements RegionSnapshot {
  private final EngineSnapshot data;
  private final RegionHandle handle;
  private final RegionImage image;
  private final long term;
  private final long dataVersion;
  private final boolean maxTsSynced;
  private final long flashbackStartTs;
  private final AtomicBoolean closed = new AtomicBoolean();

  /** Null unless this read is sampled for a load-based split. */
  private final @Nullable KeySampler sampler;

  private long readKeys;
  private long readBytes;
  private int gets;
  private int scans;
  private byte @Nullable [] from;
  private byte[] to = Bytes.EMPTY;

  public StoreRegionSnapshot(
      EngineSnapshot data, RegionHandle handle, ReadView view, long dataVersion) {
    this.data = data;
    this.handle = handle;
    this.image = view.image();
    this.term = view.term();
    this.dataVersion = dataVersion;
    this.maxTsSynced = view.maxTsSynced();
    this.flashbackStartTs = view.flashbackStartTs();
    this.sampler = handle.load().shouldSample() ? new KeySampler() : null;
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    if (!image.contains(key)) {
      throw RegionErrors.keyNotInRegion(key, image.id(), image.start(), image.end());
    }
    byte[] value = data.get(cf, DataKeys.of(key));
    onKey(key);
    readKeys++;
    readBytes += key.length + (value == null ? 0 : value.length);
    return value;
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    List<byte[]> dataKeys = new ArrayList<>(keys.size());
    gets = Math.max(gets, keys.size());
    for (byte[] key : keys) {
      if (!image.contains(key)) {
        throw RegionErrors.keyNotInRegion(key, image.id(), image.start(), image.end());
      }
      dataKeys.add(DataKeys.of(key));
      onKey(key);
      readBytes += key.length;
    }
    byte[] @Nullable [] values = data.multiGet(cf, dataKeys);
    for (byte @Nullable [] value : values) {
      readBytes += value == null ? 0 : value.length;
    }
    readKeys += values.length;
    return values;
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    DataRange range = clamp(lower, upper);
    return new Cursor(
        data.iterator(cf, range.lower, range.upper, options),
        range.lower,
        range.upper,
        samplerOf(cf));
  }

  @Override
  public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    DataRange range = clamp(lower, upper);
    return new RegionCursor(
        data.inPlaceCursor(cf, range.lower, range.upper, options), this::onEntries, samplerOf(cf));
  }

  /** The lock CF is not sampled, since the next lock may be far beyond the last row of a scan. */
  private @Nullable KeySampler samplerOf(Cf cf) {
    return cf == Cf.LOCK ? null : sampler;
  }

  private void onEntries(long entries, long bytes) {
    readKeys += entries;
    readBytes += bytes;
  }

  /** A range of data keys. */
  private record DataRange(byte[] lower, byte[] upper) {}

  /** Clamps a scan's range to the region, and records it for the load statistics. */
  private DataRange clamp(byte[] lower, byte[] upper) {
    byte[] first = Bytes.compare(lower, image.start()) < 0 ? image.start() : lower;
    byte[] end = upper;
    if (image.end().length > 0 && (upper.length == 0 || Bytes.compare(upper, image.end()) > 0)) {
      end = image.end();
    }
    scans = 1;
    if (from == null) {
      from = first;
      to = end;
    }
    byte[] dataLower = DataKeys.of(first);
    byte[] dataUpper = DataKeys.endOf(end);
    if (Bytes.compare(dataLower, dataUpper) > 0) {
      dataUpper = dataLower;
    }
    return new DataRange(dataLower, dataUpper);
  }

  @Override
  public PrefixCursor prefixCursor(Cf cf) {
    return new CountedPrefixCursor(data.prefixCursor(cf));
  }

  @Override
  public PrefixCursor versionCursor() {
    return new CountedPrefixCursor(data.versionCursor());
  }

  @Override
  public DeadRanges deadRanges() {
    return data.deadRanges().withLowerBound(image.start());
  }

  @Override
  public void cacheRow(Cf cf, byte[] key, CachedRow row) {
    data.offerToRowCache(cf, key, row);
  }

  @Override
  public long regionId() {
    return image.id();
  }

  @Override
  public byte[] startKey() {
    return image.start();
  }

  @Override
  public byte[] endKey() {
    return image.end();
  }

  @Override
  public long term() {
    return term;
  }

  @Override
  public long dataVersion() {
    return dataVersion;
  }

  @Override
  public long lastIndex() {
    RaftApplyState state = LocalRecords.applyState(data, image.id());
    return state == null ? dataVersion : state.getAppliedIndex();
  }

  @Override
  public boolean maxTsSynced() {
    return maxTsSynced;
  }

  @Override
  public @Nullable Buckets buckets() {
    RegionBuckets current = handle.buckets();
    return current != null && current.epochVersion() == image.version()
        ? current.published()
        : null;
  }

  @Override
  public long flashbackStartTs() {
    return flashbackStartTs;
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      data.close();
      if (from != null) {
        recordLoad(handle.load(), from);
      }
    }
  }

  private void onKey(byte[] key) {
    if (sampler != null) {
      sampler.add(1, () -> key);
    }
    if (from == null) {
      from = key;
      to = key;
    }
  }

  private void recordLoad(RegionLoad load, byte[] first) {
    if (scans > 0) {
      load.onScans(scans, readKeys, readBytes);
    } else {
      load.onGets(Math.max(1, gets), readKeys, readBytes);
    }
    RegionBuckets buckets = handle.buckets();
    if (buckets != null) {
      buckets.onRead(first, to, scans > 0 ? scans : Math.max(1, gets), readKeys, readBytes);
    }
    load.advanceSampling(Math.max(0, gets - 1));
    if (sampler != null) {
      load.sample(scans > 0 ? List.of(sampler.asScan(first)) : sampler.asGets());
    }
  }

  private final class CountedPrefixCursor extends DataPrefixCursor {
    CountedPrefixCursor(PrefixCursor engine) {
      super(engine);
    }

    @Override
    public byte[] key() {
      byte[] key = super.key();
      onEntries(1, key.length);
      return key;
    }

    @Override
    public byte[] value() {
      byte[] value = super.value();
      readBytes += value.length;
      return value;
    }
  }

  /** An iterator that strips the data prefix and stays between two data keys. */
  private final class Cursor implements EngineIterator {
    private final EngineIterator inner;
    private final byte[] lower;
    private final byte[] upper;
    private final @Nullable KeySampler sampler;

    Cursor(EngineIterator inner, byte[] lower, byte[] upper, @Nullable KeySampler sampler) {
      this.sampler = sampler;
      this.inner = inner;
      this.lower = lower;
      this.upper = upper;
    }

    @Override
    public boolean valid() {
      return inner.valid();
    }

    @Override
    public boolean seek(byte[] key) {
      byte[] dataKey = DataKeys.of(key);
      return inner.seek(Bytes.compare(dataKey, lower) < 0 ? lower : dataKey);
    }

    @Override
    public boolean seekForPrev(byte[] key) {
      byte[] dataKey = DataKeys.of(key);
      return Bytes.compare(dataKey, upper) >= 0 ? inner.seekToLast() : inner.seekForPrev(dataKey);
    }

    @Override
    public boolean seekToFirst() {
      return inner.seekToFirst();
    }

    @Override
    public boolean seekToLast() {
      return inner.seekToLast();
    }

    @Override
    public boolean next() {
      return inner.next();
    }

    @Override
    public boolean prev() {
      return inner.prev();
    }

    @Override
    public byte[] key() {
      byte[] key = DataKeys.origin(inner.key());
      if (sampler != null) {
        sampler.add(1, () -> key);
      }
      readKeys++;
      readBytes += key.length;
      return key;
    }

    @Override
    public byte[] value() {
      byte[] value = inner.value();
      readBytes += value.length;
      return value;
    }

    @Override
    public void close() {
      inner.close();
    }
  }
}
