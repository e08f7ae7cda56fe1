package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.AbstractPrefixCursor;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A cursor borrowed from a snapshot's pool, and returned to the pool on close. The pooled cursor
 * has no bounds, so it could step over any number of deleted keys to find the next live one. It
 * gives up instead, and a cursor bounded by the current prefix replaces it until the next seek.
 * Used by one thread.
 */
final class PooledPrefixCursor extends AbstractPrefixCursor {
  private final RocksSnapshot owner;
  private final Cf cf;
  private final int pool;
  private @Nullable RocksCursor cursor;
  private @Nullable RocksCursor substitute;

  PooledPrefixCursor(RocksSnapshot owner, Cf cf, int pool, RocksCursor cursor) {
    this.owner = owner;
    this.cf = cf;
    this.pool = pool;
    this.cursor = cursor;
  }

  private RocksCursor current() {
    RocksCursor held = substitute != null ? substitute : cursor;
    if (held == null) {
      throw new EngineException(EngineException.Kind.CLOSED, "the cursor is closed");
    }
    return held;
  }

  @Override
  protected byte @Nullable [] seekKey(byte[] key, int prefixLength) {
    dropSubstitute();
    RocksCursor lent = current();
    if (lent.seekUnlessThere(key, prefixLength)) {
      return lent.key();
    }
    return lent.gaveUp() ? substituteFrom(key, prefixLength) : null;
  }

  @Override
  protected byte @Nullable [] nextKey(byte[] current, int prefixLength) {
    RocksCursor moved = current();
    if (moved.next()) {
      return moved.key();
    }
    return moved.gaveUp() ? substituteFrom(Bytes.next(current), prefixLength) : null;
  }

  @Override
  protected byte @Nullable [] tryNextKey() {
    RocksCursor moved = current();
    return moved.next() ? moved.key() : null;
  }

  /**
   * Continues with a bounded cursor. The new cursor may lack records that a compaction filter has
   * dropped since the pooled cursor was opened, so it is positioned by key and not by counting
   * steps.
   */
  private byte @Nullable [] substituteFrom(byte[] key, int prefixLength) {
    RocksCursor bounded = owner.within(cf, key, Bytes.prefixEnd(Arrays.copyOf(key, prefixLength)));
    substitute = bounded;
    return bounded.seek(key) ? bounded.key() : null;
  }

  private void dropSubstitute() {
    RocksCursor held = substitute;
    if (held != null) {
      substitute = null;
      held.close();
    }
  }

  @Override
  protected byte[] currentValue() {
    return current().value();
  }

  @Override
  public void close() {
    invalidate();
    dropSubstitute();
    RocksCursor held = cursor;
    if (held != null) {
      cursor = null;
      owner.giveBack(pool, held);
    }
  }
}
