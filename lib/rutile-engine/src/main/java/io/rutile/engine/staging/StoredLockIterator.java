package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.NeighborLookup;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the engine's locks in a range that the lock index covers. It looks up each indexed
 * key, and so never scans the tombstones between them. Owned by one thread.
 */
final class StoredLockIterator implements EngineIterator {
  private final SortedTree<Boolean> keys;
  private final NeighborLookup lookup;
  private final Runnable checkSnapshotOpen;
  private final byte[] lower;
  private final byte[] upper;
  private byte @Nullable [] key;
  private byte[] value = Bytes.EMPTY;
  private boolean closed;

  /**
   * @param checkSnapshotOpen a check that throws if the engine's snapshot may no longer be read
   */
  StoredLockIterator(
      SortedTree<Boolean> keys,
      EngineReader engine,
      Runnable checkSnapshotOpen,
      byte[] lower,
      byte[] upper) {
    this.keys = keys;
    this.lookup = new NeighborLookup(engine, Cf.LOCK);
    this.checkSnapshotOpen = checkSnapshotOpen;
    this.lower = lower;
    this.upper = upper;
  }

  @Override
  public boolean valid() {
    requireOpen();
    return key != null;
  }

  @Override
  public boolean seek(byte[] target) {
    return moveToFirstLock(
        keys.ceilingEntry(Bytes.compare(target, lower) < 0 ? lower : target), true);
  }

  @Override
  public boolean seekForPrev(byte[] target) {
    return moveToFirstLock(keys.lowerEntry(Bytes.smallerEnd(Bytes.next(target), upper)), false);
  }

  @Override
  public boolean seekToFirst() {
    return seek(lower);
  }

  @Override
  public boolean seekToLast() {
    return moveToFirstLock(upper.length == 0 ? keys.last() : keys.lowerEntry(upper), false);
  }

  @Override
  public boolean next() {
    return moveToFirstLock(keys.higherEntry(current()), true);
  }

  @Override
  public boolean prev() {
    return moveToFirstLock(keys.lowerEntry(current()), false);
  }

  /**
   * Moves to the first indexed key that has a lock. An indexed key may have none, if its write was
   * in flight or has failed.
   */
  private boolean moveToFirstLock(SortedTree.@Nullable Node<Boolean> first, boolean forward) {
    requireOpen();
    key = null;
    for (SortedTree.Node<Boolean> node = first;
        node != null && Bytes.inRange(node.key, lower, upper);
        node = forward ? keys.higherEntry(node.key) : keys.lowerEntry(node.key)) {
      byte[] found = lookup.get(node.key);
      if (found != null) {
        key = node.key;
        value = found;
        return true;
      }
    }
    return false;
  }

  @Override
  public byte[] key() {
    return current().clone();
  }

  @Override
  public byte[] value() {
    current();
    return value.clone();
  }

  private byte[] current() {
    requireOpen();
    if (key == null) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the cursor is not on an entry");
    }
    return key;
  }

  private void requireOpen() {
    if (closed) {
      throw new EngineException(EngineException.Kind.CLOSED, "the cursor is closed");
    }
    checkSnapshotOpen.run();
  }

  @Override
  public void close() {
    closed = true;
    lookup.close();
  }
}
