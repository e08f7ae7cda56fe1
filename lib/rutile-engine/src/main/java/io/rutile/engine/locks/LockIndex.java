package io.rutile.engine.locks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.batch.WriteTracker;
import io.rutile.engine.locks.Place.OneLock;
import io.rutile.engine.locks.Place.Stretch;
import io.rutile.engine.tree.SortedTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows the keys of the lock family, so that a read of a range without locks does not ask the
 * engine.
 *
 * <p>Why: a lock lives for some milliseconds, and leaves a deletion behind that the engine drops
 * much later. After many transactions every scan would walk over all of those in its range, to find
 * that there is no lock. Here a range without locks costs a look at a small tree.
 *
 * <p><b>No lock is missed.</b> At every moment, each lock that the engine shows lies in a {@link
 * Place}: a write enters the keys that it puts <em>before</em> the engine has it, and strikes off
 * those that it deletes <em>after</em> the engine has done so, unless another write to the key
 * overlapped with it. A snapshot takes the places with it as they were <em>after</em> the engine's
 * snapshot was taken. If none was struck off meanwhile, they are at least those of the very moment
 * of the engine's snapshot; else both are taken once more while nobody may strike off. So a
 * snapshot answers what the engine's would, whoever reads it and whatever for.
 *
 * <p><b>Records.</b> The index also keeps a lock's record, which spares its commit a read of the
 * engine. A snapshot may use it if its write ended before the snapshot was taken and no other write
 * to the key has begun since.
 *
 * <p><b>Memory is bounded.</b> When there are too many places, neighbours become one {@link
 * Stretch}, in which the engine is asked. At the start all keys are one. {@link #learn} looks into
 * stretches and replaces those with few locks by single keys again.
 *
 * <p>Any thread may use it. Readers take no lock; writes to the lock family take two short ones.
 */
public final class LockIndex implements WriteTracker {
  /** One of so many parts of all places may become one stretch, on either side of a key. */
  private static final int PARTS = 64;

  /** How long writes to the lock family may be made to wait for a look into a stretch. */
  private static final long QUIET_MILLIS = 5;

  /** Records are kept only while there are fewer places, so they take 4 MiB at most. */
  private static final int RECORDS_MAX = 4096;

  private static final int RECORD_BYTES_MAX = 1 << 10;

  private final Supplier<? extends EngineSnapshot> engine;
  private final int placesMax;
  private final int neighbours;

  /** Held shared by each write to the lock family while it is under way. */
  private final ReadWriteLock writes = new ReentrantReadWriteLock();

  private final Lock learning = new ReentrantLock();
  private volatile LockMap map = LockMap.unknown(0);
  private volatile boolean closed;

  /** Counts the writes that have ended. */
  private final AtomicLong now = new AtomicLong();

  /**
   * @param engine takes the engine's own snapshots
   * @param placesMax the most keys and stretches to hold
   */
  public LockIndex(Supplier<? extends EngineSnapshot> engine, int placesMax) {
    this.engine = engine;
    this.placesMax = placesMax;
    this.neighbours = Math.max(1, placesMax / PARTS);
  }

  @Override
  public Pending beginWrite(EncodedBatch batch) {
    if (!batch.touches(Cf.LOCK)) {
      return Pending.NONE;
    }
    writes.readLock().lock();
    Change change;
    try {
      change = begin(batch);
    } catch (RuntimeException | Error e) {
      writes.readLock().unlock();
      throw e;
    }
    return succeeded -> {
      try {
        end(change, succeeded);
      } finally {
        writes.readLock().unlock();
      }
    };
  }

  @Override
  public Pending beginFileChange(Cf cf, boolean onlyAdds) {
    if (cf != Cf.LOCK) {
      return Pending.NONE;
    }
    writes.readLock().lock();
    forget();
    return succeeded -> writes.readLock().unlock();
  }

  private synchronized void forget() {
    for (SortedTree.Node<Place> at = map.places().first(); at != null; at = after(at)) {
      at.value.replaced = true;
    }
    map = LockMap.unknown(map.losses());
  }

  private SortedTree.@Nullable Node<Place> after(SortedTree.Node<Place> place) {
    return map.places().after(place.key);
  }

  /** A snapshot of the engine that knows where it holds no locks. */
  public LockView snapshot() {
    long time = now.get();
    long losses = map.losses();
    EngineSnapshot taken = engine.get();
    LockMap then = map;
    if (then.losses() != losses) {
      taken.close();
      synchronized (this) {
        taken = engine.get();
        then = map;
      }
    }
    return new LockView(this, taken, then, time);
  }

  private synchronized Change begin(EncodedBatch batch) {
    Change change = new Change(map.places());
    batch.forEachKey(Cf.LOCK, change);
    map = new LockMap(change.places, map.losses());
    while (map.places().size() > placesMax) {
      joinAround(change.lastPut);
    }
    return change;
  }

  private synchronized void end(Change change, boolean written) {
    long time = now.incrementAndGet();
    SortedTree<Place> places = map.places();
    for (Touched touched : change.locks) {
      if (touched.lock.endWrite(written, time) && !touched.lock.replaced) {
        places = places.remove(touched.key);
      }
    }
    if (places != map.places()) {
      map = new LockMap(places, map.losses() + 1);
    }
  }

  /** Makes one stretch of the place at or before {@code key} and its neighbours. */
  private void joinAround(byte[] key) {
    SortedTree<Place> places = map.places();
    SortedTree.Node<Place> first = places.atOrBefore(key);
    for (int i = 0; first != null && i < neighbours; i++) {
      SortedTree.Node<Place> before = places.before(first.key);
      if (before == null) {
        break;
      }
      first = before;
    }
    if (first == null) {
      throw new IllegalStateException(
          "lock index is inconsistent: too many slots, but none at the last lock");
    }
    SortedTree<Place> joined = places;
    byte[] end = Bytes.EMPTY;
    SortedTree.Node<Place> at = first;
    for (int i = 0; at != null && i <= 2 * neighbours; i++) {
      end = at.value.end(at.key);
      at.value.replaced = true;
      joined = joined.remove(at.key);
      at = places.after(at.key);
    }
    map = new LockMap(joined.put(first.key, new Stretch(end)), map.losses());
  }

  /**
   * Looks into stretches, and where there are few locks, knows them from then on. To be called now
   * and then, by a thread that may read from the disk.
   */
  public void learn() {
    if (!learning.tryLock()) {
      return;
    }
    try {
      int keys = placesMax / 2;
      for (SortedTree.Node<Place> at = map.places().first(); at != null && keys > 0; ) {
        byte[] next = at.value.end(at.key);
        if (at.value instanceof Stretch stretch && stretch.isDue()) {
          keys -= 1 + lookIntoIfReadable(at.key, stretch, keys);
        }
        at = next.length == 0 ? null : map.places().atOrAfter(next);
      }
    } finally {
      learning.unlock();
    }
  }

  private int lookIntoIfReadable(byte[] start, Stretch stretch, int keysMax) {
    try {
      return lookInto(start, stretch, keysMax);
    } catch (EngineException e) {
      // Whoever reads there is told what is wrong.
      stretch.leaveOut();
      return 0;
    }
  }

  /** Returns the number of locks that were seen. */
  private int lookInto(byte[] start, Stretch stretch, int keysMax) {
    EngineSnapshot snapshot =
        whenQuiet(() -> {
          stretch.beginLook();
          return engine.get();
        });
    if (snapshot == null) {
      return 0;
    }
    List<byte[]> found = new ArrayList<>();
    byte[] rest = null;
    ReadOptions once = ReadOptions.DEFAULT.withFillCache(false);
    try (snapshot;
        EngineIterator locks = snapshot.iterator(Cf.LOCK, start, stretch.end(start), once)) {
      for (boolean valid = locks.seekToFirst(); valid; valid = locks.next()) {
        if (found.size() == keysMax) {
          rest = locks.key();
          break;
        }
        found.add(locks.key());
      }
    }
    byte[] from = rest;
    whenQuiet(() -> {
      settle(start, stretch, found, from);
      return true;
    });
    return found.size();
  }

  /** Does something while no write to the lock family is under way; null when there always is. */
  private <T> @Nullable T whenQuiet(Supplier<T> action) {
    try {
      if (!writes.writeLock().tryLock(QUIET_MILLIS, TimeUnit.MILLISECONDS)) {
        return null;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    }
    try {
      synchronized (this) {
        return action.get();
      }
    } finally {
      writes.writeLock().unlock();
    }
  }

  /**
   * Puts what was found in the place of a stretch.
   *
   * @param rest where the look ended before its time
   */
  private void settle(byte[] start, Stretch stretch, List<byte[]> found, byte @Nullable [] rest) {
    List<byte[]> touched = stretch.endLook();
    if (stretch.replaced || touched == null) {
      return;
    }
    SortedTree<Place> places = map.places().remove(start);
    if (rest != null) {
      places = places.put(rest, new Stretch(stretch.end(start)));
    }
    if (places.size() + found.size() + touched.size() > placesMax) {
      if (rest == null || map.places().size() >= placesMax) {
        stretch.leaveOut();
        return;
      }
      stretch.replaced = true;
      Stretch full = new Stretch(rest);
      full.leaveOut();
      map = new LockMap(places.put(start, full), map.losses());
      return;
    }
    TreeSet<byte[]> keys = new TreeSet<>(Bytes.ORDER);
    keys.addAll(found);
    try (EngineSnapshot now = engine.get()) {
      for (byte[] key : touched) {
        if (rest != null && Bytes.compare(key, rest) >= 0) {
          continue;
        }
        if (now.get(Cf.LOCK, key) == null) {
          keys.remove(key);
        } else {
          keys.add(key);
        }
      }
    }
    for (byte[] key : keys) {
      places = places.put(key, new OneLock());
    }
    stretch.replaced = true;
    map = new LockMap(places, map.losses() + 1);
  }

  /** Number of keys and stretches in which locks may be. */
  public int size() {
    return map.places().size();
  }

  /** The engine is closed, and its snapshots with it. */
  public void close() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }

  /** A lock that a write touches. */
  private record Touched(byte[] key, OneLock lock) {}

  /** What a write does to the locks, from before the engine has it until after. */
  private static final class Change implements EncodedBatch.KeyVisitor {
    final List<Touched> locks = new ArrayList<>();
    SortedTree<Place> places;
    byte[] lastPut = Bytes.EMPTY;

    Change(SortedTree<Place> places) {
      this.places = places;
    }

    @Override
    public void put(byte[] key, byte[] buffer, int valueFrom, int valueTo) {
      lastPut = key;
      boolean keeps = places.size() < RECORDS_MAX && valueTo - valueFrom <= RECORD_BYTES_MAX;
      byte[] record = keeps ? Arrays.copyOfRange(buffer, valueFrom, valueTo) : null;
      SortedTree.Node<Place> at = new LockMap(places, 0).at(key);
      if (at != null) {
        touch(at, key, true, record);
        return;
      }
      OneLock lock = new OneLock();
      places = places.put(key, lock);
      lock.beginWrite(this, true, record);
      locks.add(new Touched(key, lock));
    }

    @Override
    public void delete(byte[] key) {
      SortedTree.Node<Place> at = new LockMap(places, 0).at(key);
      if (at != null) {
        touch(at, key, false, null);
      }
    }

    private void touch(
        SortedTree.Node<Place> at, byte[] key, boolean puts, byte @Nullable [] record) {
      switch (at.value) {
        case Stretch stretch -> stretch.touch(key);
        case OneLock lock -> {
          if (lock.beginWrite(this, puts, record)) {
            locks.add(new Touched(key, lock));
          }
        }
      }
    }

    @Override
    public void deleteRange(byte[] start, byte[] end) {
      for (SortedTree.Node<Place> at = new LockMap(places, 0).atOrAfter(start);
          at != null && Bytes.compare(at.key, end) < 0;
          at = places.after(at.key)) {
        switch (at.value) {
          case Stretch stretch -> stretch.touchAll();
          case OneLock lock -> touch(at, at.key, false, null);
        }
      }
    }
  }
}
