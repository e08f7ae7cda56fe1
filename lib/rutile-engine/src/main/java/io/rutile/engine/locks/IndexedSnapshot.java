package io.rutile.engine.locks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CopyingCursor;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An engine's snapshot that asks the engine for locks only where there may be some. Any thread may
 * read it.
 */
final class IndexedSnapshot extends ForwardingReader implements EngineSnapshot {
  private final LockIndex index;
  private final EngineSnapshot engine;
  private final LockMap locks;
  private volatile boolean closed;

  IndexedSnapshot(LockIndex index, EngineSnapshot engine, LockMap locks) {
    super(engine);
    this.index = index;
    this.engine = engine;
    this.locks = locks;
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    return cf == Cf.LOCK && bearsNone(key) ? null : engine.get(cf, key);
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    return cf == Cf.LOCK && keys.stream().allMatch(this::bearsNone)
        ? new byte[keys.size()] @Nullable []
        : engine.multiGet(cf, keys);
  }

  private boolean bearsNone(byte[] key) {
    requireOpen();
    return locks.at(key) == null;
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return cf == Cf.LOCK
        ? new LockIterator(this, locks, lower, upper, options)
        : engine.iterator(cf, lower, upper, options);
  }

  @Override
  public InPlaceCursor inPlace(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return cf == Cf.LOCK
        ? new CopyingCursor(iterator(cf, lower, upper, options))
        : engine.inPlace(cf, lower, upper, options);
  }

  @Override
  public EngineIterator nearby(Cf cf) {
    return cf == Cf.LOCK
        ? iterator(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)
        : engine.nearby(cf);
  }

  /** The snapshot without the index. */
  EngineSnapshot engine() {
    return engine;
  }

  void requireOpen() {
    if (closed || index.isClosed()) {
      throw new EngineException(EngineException.Kind.CLOSED, "the snapshot is closed");
    }
  }

  @Override
  public void close() {
    closed = true;
    engine.close();
  }
}
