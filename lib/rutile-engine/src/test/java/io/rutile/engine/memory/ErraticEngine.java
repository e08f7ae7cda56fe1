package io.rutile.engine.memory;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CopyingCursor;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.ForwardingPrefixCursor;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * An engine that shows behavior which the interface allows but RocksDB shows only on large or old
 * data sets: cursors fail to step or to look ahead, multi-gets return early, cache-only reads miss,
 * and estimates are zero or far too high. The seed determines when and how often.
 */
public final class ErraticEngine extends ForwardingEngine {
  private final Random random;
  private final int faultPercent;

  public ErraticEngine(KvEngine engine, long seed) {
    super(engine);
    random = new Random(new SplittableRandom(seed).nextLong());
    faultPercent = List.of(0, 2, 20).get(random.nextInt(3));
  }

  private boolean misbehaves() {
    return random.nextInt(100) < faultPercent;
  }

  private void maybeMissCache() {
    if (CacheOnlyReads.isActive() && misbehaves() && random.nextInt(8) == 0) {
      throw CacheOnlyReads.abandon();
    }
  }

  private long distort(long estimate) {
    return random.nextInt(100) < 2 * faultPercent
        ? estimate * List.of(0, 1000).get(random.nextInt(2))
        : estimate;
  }

  @Override
  public long approximateSize(Cf cf, byte[] start, byte[] end) {
    return distort(super.approximateSize(cf, start, end));
  }

  @Override
  public long approximateKeys(Cf cf, byte[] start, byte[] end) {
    return distort(super.approximateKeys(cf, start, end));
  }

  @Override
  public EngineSnapshot snapshot() {
    return new Snapshot(super.snapshot());
  }

  private final class Snapshot extends ForwardingReader implements EngineSnapshot {
    private final EngineSnapshot delegate;

    Snapshot(EngineSnapshot delegate) {
      super(delegate);
      this.delegate = delegate;
    }

    @Override
    public byte @Nullable [] get(Cf cf, byte[] key) {
      maybeMissCache();
      return super.get(cf, key);
    }

    @Override
    public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
      maybeMissCache();
      boolean returnsEarly = keys.size() > 1 && misbehaves();
      return super.multiGet(
          cf, returnsEarly ? keys.subList(0, random.nextInt(1, keys.size())) : keys);
    }

    @Override
    public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
      maybeMissCache();
      if (misbehaves()) {
        return new CopyingCursor(iterator(cf, lower, upper, options));
      }
      return (misbehaves() ? PoisoningCursor.wrap(delegate) : delegate)
          .inPlaceCursor(cf, lower, upper, options);
    }

    @Override
    public PrefixCursor prefixCursor(Cf cf) {
      return new Cursor(super.prefixCursor(cf));
    }

    @Override
    public PrefixCursor versionCursor() {
      return new Cursor(super.versionCursor());
    }

    @Override
    public void stopPooling() {
      delegate.stopPooling();
    }

    @Override
    public void offerToRowCache(Cf cf, byte[] key, CachedRow row) {
      delegate.offerToRowCache(cf, key, row);
    }

    @Override
    public void close() {
      delegate.close();
    }
  }

  private final class Cursor extends ForwardingPrefixCursor {
    Cursor(PrefixCursor delegate) {
      super(delegate);
    }

    @Override
    public boolean seek(byte[] key, int prefix) {
      maybeMissCache();
      return super.seek(key, prefix);
    }

    /**
     * Simulates a failure by stepping to the empty key, which always fails and leaves the cursor
     * invalid.
     */
    @Override
    public int trySteps(byte[] key, int prefix, int maxSteps) {
      maybeMissCache();
      return misbehaves()
          ? super.trySteps(Bytes.EMPTY, 0, 0)
          : super.trySteps(key, prefix, maxSteps);
    }

    @Override
    public boolean next() {
      maybeMissCache();
      return super.next();
    }
  }
}
