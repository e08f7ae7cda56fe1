package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.AbstractPrefixCursor;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A cursor borrowed from a snapshot's pool, and returned to the pool on close. The pooled cursor
 * has no bounds, so it might have to step over any number of deleted keys to find the next live
 * key. It gives up after a limited number, and a cursor bounded by the current prefix then replaces
 * it until the next seek. Used by one thread.
 */
final class PooledPrefixCursor extends AbstractPrefixCursor {
  private final RocksSnapshot owner;
  private final Cf cf;
  private final int poolIndex;
  private @Nullable RocksCursor cursor;
  private @Nullable RocksCursor boundedCursor;

  PooledPrefixCursor(RocksSnapshot owner, Cf cf, int poolIndex, RocksCursor cursor) {
    this.owner = owner;
    this.cf = cf;
    this.poolIndex = poolIndex;
    this.cursor = cursor;
  }

  private RocksCursor current() {
    RocksCursor active = boundedCursor != null ? boundedCursor : cursor;
    if (active == null) {
      throw new EngineException(EngineException.Kind.CLOSED, "the cursor is closed");
    }
    return active;
  }

  @Override
  protected byte @Nullable [] seekKey(byte[] key, int prefixLength) {
    closeBoundedCursor();
    RocksCursor active = current();
    if (active.seekIfNeeded(key, prefixLength)) {
      return active.key();
    }
    return active.gaveUp() ? seekWithBoundedCursor(key, prefixLength) : null;
  }

  @Override
  protected byte @Nullable [] nextKey(byte[] current, int prefixLength) {
    RocksCursor active = current();
    if (active.next()) {
      return active.key();
    }
    return active.gaveUp() ? seekWithBoundedCursor(Bytes.next(current), prefixLength) : null;
  }

  @Override
  protected byte @Nullable [] tryNextKey() {
    RocksCursor active = current();
    return active.next() ? active.key() : null;
  }

  /**
   * Continues with a bounded cursor. The new cursor may lack records that a compaction filter has
   * dropped since the pooled cursor was opened, so it is positioned by key and not by counting
   * steps.
   */
  private byte @Nullable [] seekWithBoundedCursor(byte[] key, int prefixLength) {
    RocksCursor bounded =
        owner.boundedCursor(cf, key, Bytes.prefixEnd(Arrays.copyOf(key, prefixLength)));
    boundedCursor = bounded;
    return bounded.seek(key) ? bounded.key() : null;
  }

  private void closeBoundedCursor() {
    RocksCursor active = boundedCursor;
    if (active != null) {
      boundedCursor = null;
      active.close();
    }
  }

  @Override
  protected byte[] currentValue() {
    return current().value();
  }

  @Override
  public void close() {
    invalidate();
    closeBoundedCursor();
    RocksCursor active = cursor;
    if (active != null) {
      cursor = null;
      owner.returnToPool(poolIndex, active);
    }
  }
}
