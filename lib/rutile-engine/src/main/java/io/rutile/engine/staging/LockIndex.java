package io.rutile.engine.staging;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.batch.EncodedBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.UnaryOperator;

/**
 * Maintains the in-memory index of the lock CF's keys ({@link StoredLocks}). All changes to the
 * engine's lock CF go through this class, which keeps the two consistent. A lock is indexed before
 * it is written to the engine, and stays indexed until {@link KvEngine#changeCount} has counted its
 * deletion.
 *
 * <p>Thread-safe. Different {@linkplain WriteBatch#setLane write lanes} have no keys in common, so
 * their writes run concurrently.
 */
final class LockIndex {
  private static final long LOCK_TIMEOUT_MILLIS = 20;

  private final KvEngine engine;
  private final ReentrantLock scanLock = new ReentrantLock();

  /**
   * Held in shared mode for writes in a single writer's lane, and exclusively for changes that may
   * touch any key.
   */
  private final ReadWriteLock writes = new ReentrantReadWriteLock();

  /** Ingests and file deletions in flight. Guarded by {@link #writes}. */
  private int fileChanges;

  private volatile StoredLocks locks;

  LockIndex(KvEngine engine, int maxKeys) {
    this.engine = engine;
    this.locks = StoredLocks.unknown(maxKeys);
  }

  StoredLocks locks() {
    return locks;
  }

  private synchronized void update(UnaryOperator<StoredLocks> change) {
    locks = change.apply(locks);
  }

  /** Writes a batch to the engine, unsynced. */
  void write(int lane, EncodedBatch batch) {
    if (!batch.touchesCf(Cf.LOCK)) {
      engine.write(batch, false);
      return;
    }
    withLock(
        lane == WriteBatch.SHARED_LANE ? writes.writeLock() : writes.readLock(),
        () -> {
          update(current -> current.withPutsOf(batch));
          try {
            engine.write(batch, false);
          } catch (RuntimeException e) {
            // Add the keys again: a concurrent write may have collapsed them into an unindexed
            // range meanwhile.
            update(current -> current.withPutsOf(batch));
            throw e;
          }
          update(current -> current.withBatch(batch, _ -> true));
        });
  }

  /**
   * Writes a batch with range deletions that adds no locks. The write may wait for a flush, so it
   * runs without blocking other writers.
   */
  void deleteRanges(EncodedBatch batch, boolean sync) {
    engine.write(batch, sync);
    withLock(writes.writeLock(), () -> update(current -> current.withBatch(batch, this::isAbsent)));
  }

  /** Runs an ingest or file deletion, and marks the range as unknown: its locks are not indexed. */
  void changeFiles(KeyRange range, Runnable change) {
    markUnknown(range, 1);
    try {
      change.run();
    } finally {
      markUnknown(range, -1);
    }
  }

  private void markUnknown(KeyRange range, int fileChangesDelta) {
    withLock(
        writes.writeLock(),
        () -> {
          fileChanges += fileChangesDelta;
          update(current -> current.withUnknownRange(range.start(), range.end()));
        });
  }

  private static void withLock(Lock lock, Runnable work) {
    lock.lock();
    try {
      work.run();
    } finally {
      lock.unlock();
    }
  }

  /** Whether the engine is certain to have no such lock. */
  private boolean isAbsent(byte[] key) {
    try {
      return engine.get(Cf.LOCK, key) == null;
    } catch (EngineException e) {
      return false; // Readers of the key report the error.
    }
  }

  /** Scans the unknown ranges for their locks, as long as those fit in the index. */
  void scanUnknownRanges() {
    if (!scanLock.tryLock()) {
      return;
    }
    try {
      int budget = locks.remainingCapacity() / 2;
      for (StoredLocks.UnknownRange range : locks.unknownRanges()) {
        if (budget > 0 && range.isDue()) {
          budget -= scan(range, budget);
        }
      }
    } finally {
      scanLock.unlock();
    }
  }

  /** Scans one unknown range. Returns the total weight of the keys read. */
  private int scan(StoredLocks.UnknownRange range, int limit) {
    long before = engine.changeCount();
    List<byte[]> found = new ArrayList<>();
    int weight = 0;
    ReadOptions noFillCache = ReadOptions.DEFAULT.withFillCache(false);
    try (EngineIterator locks = engine.iterator(Cf.LOCK, range.start, range.end, noFillCache)) {
      for (locks.seekToFirst(); locks.valid() && weight <= limit; locks.next()) {
        found.add(locks.key());
        weight += StoredLocks.weightOf(found.getLast());
      }
      if (weight > limit) {
        range.postpone();
      } else {
        resolve(range, found, before);
      }
    } catch (EngineException e) {
      range.postpone(); // Readers of the range report the error.
    }
    return weight;
  }

  /**
   * Adds a scan's result to the index. Gives up after a timeout, so that the caller does not hang
   * if a stuck writer holds the lock.
   */
  private void resolve(StoredLocks.UnknownRange range, List<byte[]> found, long changesBefore) {
    try {
      if (!writes.writeLock().tryLock(LOCK_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    try {
      if (engine.changeCount() != changesBefore) {
        found.removeIf(this::isAbsent);
      }
      if (fileChanges == 0) {
        update(current -> current.withResolvedRange(range, found));
      }
    } finally {
      writes.writeLock().unlock();
    }
  }
}
