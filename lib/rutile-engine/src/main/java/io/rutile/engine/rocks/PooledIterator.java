package io.rutile.engine.rocks;

import io.rutile.engine.api.EngineException;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.scan.GuardedIterator;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractRocksIterator;

/** An iterator borrowed from a snapshot's pool, and returned on close. Used by one thread. */
final class PooledIterator implements GuardedIterator {
  private final RocksSnapshot owner;
  private final int poolIndex;
  private @Nullable RocksCursor cursor;

  PooledIterator(RocksSnapshot owner, int poolIndex, RocksCursor cursor) {
    this.owner = owner;
    this.poolIndex = poolIndex;
    this.cursor = cursor;
  }

  private RocksCursor cursor() {
    if (cursor == null) {
      throw new EngineException(EngineException.Kind.CLOSED, "the cursor is closed");
    }
    return cursor;
  }

  @Override
  public UseGate gate() {
    return cursor().gate();
  }

  @Override
  public AbstractRocksIterator<?> handle() {
    return cursor().handle();
  }

  @Override
  public void attach(@Nullable AutoCloseable other) {
    cursor().attach(other);
  }

  @Override
  public void checkStatus() {
    cursor().checkStatus();
  }

  @Override
  public void close() {
    RocksCursor used = cursor;
    if (used != null) {
      cursor = null;
      used.freeAttached();
      owner.returnToPool(poolIndex, used);
    }
  }
}
