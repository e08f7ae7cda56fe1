package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.ffi.RowPrefix;
import io.rutile.engine.rocks.scan.BlockReader;
import io.rutile.engine.rocks.scan.GuardedIterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Snapshot;

/**
 * A RocksDB snapshot. A cursor created from it pins the files and memtables that it reads, so it
 * may outlive the snapshot. An in-place cursor may move on to newer files, and then sees the
 * effects of compaction filters and file deletions.
 *
 * <p>Creating a cursor costs more than a lookup with it, so a few are pooled for reuse until the
 * snapshot is closed or stops pooling.
 */
final class RocksSnapshot extends NativeChild implements EngineSnapshot {
  /** The maximum number of idle cursors in each pool. */
  private static final int MAX_IDLE_CURSORS = Threshold.of(64);

  /**
   * The expected number of concurrent readers. A snapshot is shared, so every CPU may be using one
   * of its cursors.
   */
  private static final int CONCURRENT_READERS =
      Math.max(4, Runtime.getRuntime().availableProcessors());

  /**
   * The index of the pool of version cursors. It follows the pools of prefix cursors, which are
   * indexed by CF ordinal.
   */
  private static final int VERSION_POOL = Cf.values().length;

  /** The index of the first pool of range cursors. These are also ordered by CF ordinal. */
  private static final int FIRST_RANGE_POOL = VERSION_POOL + 1;

  /** A cursor's read tier is fixed at creation, so cache-only cursors have their own pools. */
  private static final int POOLS_PER_TIER = FIRST_RANGE_POOL + Cf.values().length;

  private final int poolSize = Math.min(MAX_IDLE_CURSORS, CONCURRENT_READERS);
  private final AtomicReferenceArray<@Nullable RocksCursor> idle =
      new AtomicReferenceArray<>(2 * POOLS_PER_TIER * poolSize);
  private final Snapshot snapshot;
  private volatile @Nullable PointReads pointReads;
  private volatile boolean pooling = true;

  RocksSnapshot(RocksKvEngine engine, Snapshot snapshot) {
    super(engine, new UseGate("the snapshot", 1));
    this.snapshot = snapshot;
  }

  /**
   * Creates the options lazily. Under write load, a snapshot serves only one or two requests, and
   * most requests use cursors instead.
   */
  private PointReads pointReads() {
    PointReads options = pointReads;
    return options != null ? options : createPointReads();
  }

  private PointReads createPointReads() {
    // Do not lock the snapshot itself: close holds that monitor while it waits for readers.
    synchronized (idle) {
      if (pointReads == null) {
        pointReads = new PointReads(snapshot);
      }
      return pointReads;
    }
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    int slot = gate().enter();
    try {
      return engine().lookups().read(cf, pointReads(), key);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    int slot = gate().enter();
    try {
      return engine().lookups().readAll(cf, pointReads(), keys);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    int slot = gate().enter();
    try {
      return engine().open(cf, lower, upper, options, snapshot);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    int slot = gate().enter();
    try {
      GuardedIterator iterator = rangeIterator(cf, lower, upper, options);
      if (CacheOnlyReads.isActive()) {
        return BlockReader.iteratorOnly(iterator); // The block reader would open files.
      }
      BlockReader.GuardedSnapshot guarded = new BlockReader.GuardedSnapshot(snapshot, gate());
      return engine().blockReader().cursor(iterator, guarded, cf, lower, upper, options);
    } finally {
      gate().exit(slot);
    }
  }

  private GuardedIterator rangeIterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    if (!options.fillCache() || !IteratorBounds.canStore(lower, upper)) {

      return engine().open(cf, lower, upper, options, snapshot);
    }
    int pool = poolForReadTier(FIRST_RANGE_POOL + cf.ordinal());
    RocksCursor cursor = takeIdle(pool);
    if (cursor == null) {
      cursor = engine().open(cf, lower, upper, options, snapshot, CursorOptions.Kind.POOLED_RANGE);
    } else {
      cursor.setBounds(lower, upper);
    }
    return new PooledIterator(this, pool, cursor);
  }

  @Override
  public PrefixCursor prefixCursor(Cf cf) {
    return borrowPrefixCursor(cf, cf.ordinal(), CursorOptions.Kind.PREFIX);
  }

  @Override
  public PrefixCursor versionCursor() {
    return RowPrefix.isAvailable()
        ? borrowPrefixCursor(Cf.WRITE, VERSION_POOL, CursorOptions.Kind.ROW)
        : prefixCursor(Cf.WRITE);
  }

  private PrefixCursor borrowPrefixCursor(Cf cf, int basePool, CursorOptions.Kind cursorKind) {
    int pool = poolForReadTier(basePool);
    int slot = gate().enter();
    try {
      RocksCursor cursor = takeIdle(pool);
      if (cursor == null) {
        cursor =
            engine().open(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT, snapshot, cursorKind);
      }
      return new PooledPrefixCursor(this, cf, pool, cursor);
    } finally {
      gate().exit(slot);
    }
  }

  private static int poolForReadTier(int basePool) {
    return CacheOnlyReads.isActive() ? POOLS_PER_TIER + basePool : basePool;
  }

  private @Nullable RocksCursor takeIdle(int pool) {
    for (int index = pool * poolSize; index < (pool + 1) * poolSize; index++) {
      RocksCursor pooled = takeIdleAt(index);
      if (pooled != null) {
        return pooled;
      }
    }
    return null;
  }

  private @Nullable RocksCursor takeIdleAt(int index) {
    return idle.get(index) == null ? null : idle.getAndSet(index, null);
  }

  /** A cursor over [lower, upper) with no limit on skipped entries. */
  RocksCursor boundedCursor(Cf cf, byte[] lower, byte[] upper) {
    int slot = gate().enter();
    try {
      return engine().open(cf, lower, upper, ReadOptions.DEFAULT, snapshot);
    } finally {
      gate().exit(slot);
    }
  }

  /** Returns a cursor to its pool, or closes it. */
  void returnToPool(int pool, RocksCursor cursor) {
    if (!cursor.isReusable() || !tryAddToPool(pool, cursor)) {
      cursor.close();
    }
  }

  private boolean tryAddToPool(int pool, RocksCursor cursor) {
    int slot = gate().tryEnter();
    if (slot < 0) {
      return false;
    }
    try {
      int first = pool * poolSize;
      for (int index = first; index < first + poolSize; index++) {
        if (idle.get(index) == null && idle.compareAndSet(index, null, cursor)) {
          // Checked last, so that either this thread or stopPooling finds the cursor.
          return pooling || !idle.compareAndSet(index, cursor, null);
        }
      }
      return false;
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public void stopPooling() {
    pooling = false;
    for (int index = 0; index < idle.length(); index++) {
      RocksCursor pooled = takeIdleAt(index);
      if (pooled != null) {
        pooled.close();
      }
    }
  }

  @Override
  void free() {
    stopPooling();
    if (pointReads != null) {
      pointReads.close();
    }
    engine().release(snapshot);
  }
}
