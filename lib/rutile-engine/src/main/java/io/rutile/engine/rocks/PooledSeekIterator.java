package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A cursor of a snapshot in the hands of one user, who gives it back by closing this. It has no
 * bounds, so where many keys were deleted it would walk over all of them to find the next one; it
 * gives up instead, and a cursor with the bounds of what is looked for takes its place until the
 * next seek. Used by one thread.
 */
final class PooledSeekIterator implements EngineIterator {
  private final RocksSnapshot owner;
  private final Cf cf;
  private final int pool;
  private @Nullable RocksCursor cursor;
  private @Nullable RocksCursor substitute;

  /** Where the last forward seek began, and how much of it the user looks at. */
  private byte[] from = Bytes.EMPTY;

  private int prefix;

  PooledSeekIterator(RocksSnapshot owner, Cf cf, int pool, RocksCursor cursor) {
    this.owner = owner;
    this.cf = cf;
    this.pool = pool;
    this.cursor = cursor;
  }

  private RocksCursor lent() {
    RocksCursor held = cursor;
    if (held == null) {
      throw new EngineException(EngineException.Kind.CLOSED, "the cursor is closed");
    }
    return held;
  }

  private RocksCursor current() {
    RocksCursor held = substitute;
    return held == null ? lent() : held;
  }

  @Override
  public boolean valid() {
    return current().valid();
  }

  @Override
  public boolean seek(byte[] key) {
    return seek(key, 0);
  }

  @Override
  public boolean seek(byte[] key, int ofPrefix) {
    dropSubstitute();
    from = key;
    prefix = ofPrefix;
    return lent().seek(key, ofPrefix) || (lent().gaveUp() && substituteFrom(key));
  }

  @Override
  public boolean next() {
    RocksCursor moved = current();
    byte[] last = moved.key();
    return moved.next() || (moved.gaveUp() && substituteFrom(Bytes.next(last)));
  }

  /**
   * Continues with a bounded cursor. That one may lack records that a compaction filter has dropped
   * since the lent cursor was opened, so it finds its place by key and not by counting steps.
   */
  private boolean substituteFrom(byte[] key) {
    byte[] end = prefix == 0 ? Bytes.EMPTY : Bytes.prefixEnd(Arrays.copyOf(from, prefix));
    RocksCursor bounded = owner.within(cf, from, end);
    substitute = bounded;
    return bounded.seek(key);
  }

  /** Forgets the last forward seek. */
  private void reset() {
    dropSubstitute();
    from = Bytes.EMPTY;
    prefix = 0;
  }

  private void dropSubstitute() {
    RocksCursor held = substitute;
    if (held != null) {
      substitute = null;
      held.close();
    }
  }

  /** A cursor that goes anywhere, for moves that are no looks at one key. */
  private RocksCursor unlimited() {
    dropSubstitute();
    RocksCursor opened = owner.within(cf, Bytes.EMPTY, Bytes.EMPTY);
    substitute = opened;
    return opened;
  }

  private RocksCursor unlimitedAt(byte[] key) {
    RocksCursor opened = unlimited();
    opened.seek(key);
    return opened;
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    reset();
    return lent().seekForPrev(key) || (lent().gaveUp() && unlimited().seekForPrev(key));
  }

  @Override
  public boolean seekToFirst() {
    return seek(Bytes.EMPTY);
  }

  @Override
  public boolean seekToLast() {
    reset();
    return lent().seekToLast() || (lent().gaveUp() && unlimited().seekToLast());
  }

  @Override
  public boolean prev() {
    byte[] at = key();
    from = Bytes.EMPTY;
    prefix = 0;
    if (substitute == null && (lent().prev() || !lent().gaveUp())) {
      return lent().valid();
    }
    return unlimitedAt(at).prev();
  }

  @Override
  public byte[] key() {
    return current().key();
  }

  @Override
  public byte[] value() {
    return current().value();
  }

  @Override
  public void close() {
    dropSubstitute();
    RocksCursor held = cursor;
    if (held != null) {
      cursor = null;
      owner.giveBack(pool, held);
    }
  }
}
