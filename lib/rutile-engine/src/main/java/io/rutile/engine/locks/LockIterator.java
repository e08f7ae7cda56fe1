package io.rutile.engine.locks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.NeighborLookup;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.locks.Place.OneLock;
import io.rutile.engine.locks.Place.Stretch;
import io.rutile.engine.tree.SortedTree;
import org.jspecify.annotations.Nullable;

/**
 * Goes from place to place, past the deletions that dead locks left between them. A single lock is
 * looked up, a stretch is walked by a cursor of the engine. Owned by one thread.
 */
final class LockIterator implements EngineIterator {
  private final LockView snapshot;
  private final LockMap places;
  private final byte[] lower;
  private final byte[] upper;
  private final ReadOptions options;
  private byte @Nullable [] key;
  private byte @Nullable [] value;

  /** On the entry, while that lies in a stretch. */
  private @Nullable EngineIterator stretch;

  private @Nullable NeighborLookup singles;
  private boolean closed;

  LockIterator(LockView snapshot, LockMap places, byte[] lower, byte[] upper, ReadOptions options) {
    this.snapshot = snapshot;
    this.places = places;
    this.lower = lower;
    this.upper = upper;
    this.options = options;
  }

  @Override
  public boolean valid() {
    requireOpen();
    return key != null;
  }

  @Override
  public boolean seek(byte[] target) {
    requireOpen();
    return ascend(Bytes.compare(target, lower) < 0 ? lower : target);
  }

  @Override
  public boolean seekForPrev(byte[] target) {
    requireOpen();
    return descend(Bytes.smallerEnd(Bytes.next(target), upper));
  }

  @Override
  public boolean seekToFirst() {
    requireOpen();
    return ascend(lower);
  }

  @Override
  public boolean seekToLast() {
    requireOpen();
    return descend(upper);
  }

  @Override
  public boolean next() {
    byte[] from = Bytes.next(key());
    EngineIterator within = stretch;
    return within != null && within.next() ? show(within) : ascend(from);
  }

  @Override
  public boolean prev() {
    byte[] end = key();
    EngineIterator within = stretch;
    return within != null && within.prev() ? show(within) : descend(end);
  }

  /** To the first lock at or after {@code from}, which lies behind the lower bound. */
  private boolean ascend(byte[] from) {
    leave();
    for (SortedTree.Node<Place> at = places.atOrAfter(from);
        at != null && (upper.length == 0 || Bytes.compare(at.key, upper) < 0);
        at = places.places().after(at.key)) {
      byte[] start = Bytes.compare(at.key, from) < 0 ? from : at.key;
      if (enter(at, start, Bytes.smallerEnd(at.value.end(at.key), upper), true)) {
        return true;
      }
    }
    return false;
  }

  /** To the last lock before {@code end}, which lies before the upper bound. */
  private boolean descend(byte[] end) {
    leave();
    for (SortedTree.Node<Place> at = places.before(end);
        at != null;
        at = places.places().before(at.key)) {
      byte[] placeEnd = at.value.end(at.key);
      if (placeEnd.length > 0 && Bytes.compare(placeEnd, lower) <= 0) {
        return false;
      }
      byte[] start = Bytes.compare(at.key, lower) < 0 ? lower : at.key;
      if (enter(at, start, Bytes.smallerEnd(placeEnd, end), false)) {
        return true;
      }
    }
    return false;
  }

  /** To the first or last lock of a place within [start, end). */
  private boolean enter(SortedTree.Node<Place> place, byte[] start, byte[] end, boolean first) {
    if (end.length > 0 && Bytes.compare(start, end) >= 0) {
      return false;
    }
    switch (place.value) {
      case OneLock lock -> {
        value = snapshot.kept(lock);
        if (value == null) {
          if (singles == null) {
            singles = new NeighborLookup(snapshot.engine(), Cf.LOCK);
          }
          value = singles.get(place.key);
        }
        key = value == null ? null : place.key.clone();
        return key != null;
      }
      case Stretch locks -> {
        EngineIterator within = snapshot.engine().iterator(Cf.LOCK, start, end, options);
        stretch = within;
        if (first ? within.seekToFirst() : within.seekToLast()) {
          return show(within);
        }
        leave();
        return false;
      }
    }
  }

  private boolean show(EngineIterator within) {
    key = within.key();
    value = null;
    return true;
  }

  private void leave() {
    key = null;
    value = null;
    EngineIterator within = stretch;
    if (within != null) {
      stretch = null;
      within.close();
    }
  }

  @Override
  public byte[] key() {
    requireOpen();
    if (key == null) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the cursor is not on an entry");
    }
    return key;
  }

  @Override
  public byte[] value() {
    key();
    EngineIterator within = stretch;
    byte[] shown = value;
    if (shown == null && within != null) {
      shown = within.value();
      value = shown;
    }
    if (shown == null) {
      throw new IllegalStateException("lock entry has no value");
    }
    return shown;
  }

  private void requireOpen() {
    if (closed) {
      throw new EngineException(EngineException.Kind.CLOSED, "the cursor is closed");
    }
    snapshot.requireOpen();
  }

  @Override
  public void close() {
    closed = true;
    leave();
    if (singles != null) {
      singles.close();
    }
  }
}
