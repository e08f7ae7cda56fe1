package io.rutile.engine.index;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CopyingCursor;
import io.rutile.engine.api.DeadRanges;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.HotRow;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.locks.LockView;
import io.rutile.engine.rowcache.RowCache;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A snapshot with what each index knew when it was taken. Any thread may read it. */
final class IndexedSnapshot extends ForwardingReader implements EngineSnapshot {
  private final EngineSnapshot plain;
  private final @Nullable LockView locks;
  private final DeadRanges deadRanges;
  private final @Nullable RowCache rows;
  private final long rowTime;

  IndexedSnapshot(
      EngineSnapshot plain,
      @Nullable LockView locks,
      DeadRanges deadRanges,
      @Nullable RowCache rows,
      long rowTime) {
    super(plain);
    this.plain = plain;
    this.locks = locks;
    this.deadRanges = deadRanges;
    this.rows = rows;
    this.rowTime = rowTime;
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    return cf == Cf.LOCK && locks != null ? locks.get(key) : plain.get(cf, key);
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    return cf == Cf.LOCK && locks != null && keys.stream().allMatch(locks::excludes)
        ? new byte[keys.size()] @Nullable []
        : plain.multiGet(cf, keys);
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return cf == Cf.LOCK && locks != null
        ? locks.iterator(lower, upper, options)
        : plain.iterator(cf, lower, upper, options);
  }

  @Override
  public InPlaceCursor inPlace(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return cf == Cf.LOCK && locks != null
        ? new CopyingCursor(locks.iterator(lower, upper, options))
        : plain.inPlace(cf, lower, upper, options);
  }

  @Override
  public EngineIterator nearby(Cf cf) {
    return cf == Cf.LOCK && locks != null
        ? locks.iterator(Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)
        : plain.nearby(cf);
  }

  @Override
  public DeadRanges deadRanges() {
    return deadRanges;
  }

  @Override
  public void keep(Cf cf, byte[] key, HotRow row) {
    if (rows != null) {
      rows.offer(rowTime, cf, key, row);
    }
  }

  /** The same snapshot without the indexes. */
  EngineSnapshot plain() {
    return plain;
  }

  @Override
  public void close() {
    if (locks != null) {
      locks.markClosed();
    }
    plain.close();
  }
}
