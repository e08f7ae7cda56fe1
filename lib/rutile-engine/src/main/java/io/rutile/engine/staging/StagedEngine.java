package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.staging.StagingArea.Contents;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stages small writes on the heap, and drains them into the engine as one atomic batch.
 *
 * <p>A lock that is released before the drain never reaches the engine, and neither do a region's
 * intermediate apply states. The rest enters the memtables in key order, with warm CPU caches.
 * Since the engine changes only at a drain, readers share its snapshot and cursors in between.
 *
 * <p><b>Durability.</b> Everything else that changes or syncs the engine drains first, so the
 * engine always has a prefix of the writes.
 *
 * <p><b>Snapshots.</b> A reader takes the engine's snapshot, then the {@link Contents}, and starts
 * over if the engine has counted a change meanwhile. A writer adds to the stored locks before it
 * changes the engine, and removes staged changes and stored locks only after that was counted. So
 * the contents cover the snapshot whether or not it has a write that is in flight.
 *
 * <p>Thread-safe. Readers take no lock. Drains, and large batches with locks, run one at a time;
 * other writers wait for them only when the {@link StagingArea} is full. Nothing else may write to
 * the engine's lock CF.
 */
public final class StagedEngine extends ForwardingEngine {
  private static final Logger LOG = LoggerFactory.getLogger(StagedEngine.class);

  /** The most bytes to stage, as a mean over the most keys. */
  private static final int BYTES_PER_KEY = Threshold.of(1 << 10);

  /** A batch above this share of the limits gains nothing from being staged. */
  private static final int BATCH_SHARE = Threshold.of(4);

  /**
   * Writes without locks drain at this share of the keys. A writer waits for its drain, and a long
   * one is worth that only where locks cancel out.
   */
  private static final int LOCKLESS_SHARE = Threshold.of(8);

  private static final long PATIENCE_MILLIS = 20;

  private final KvEngine engine;
  private final int maxKeys;
  private final long maxBytes;
  private final SharedSnapshots snapshots;
  private final StagingArea area;
  private final ReentrantLock scanning = new ReentrantLock();
  private final ReadWriteLock ingestions = new ReentrantReadWriteLock();
  private final AtomicLong changes = new AtomicLong();

  /** Held to drain, and to change the stored locks. */
  private final ReentrantLock storing = new ReentrantLock();

  /** Ingests and file deletions in flight in the lock CF. Guarded by {@link #storing}. */
  private int lockFileChanges;

  private volatile boolean closed;

  /**
   * @param engine is closed with this one; its batches must be {@link EncodedBatch}es
   * @param maxKeys staged keys at which a drain is due; 0 stages nothing
   * @param maxStoredLocks the most keys of the engine's lock CF to keep in memory
   */
  public StagedEngine(KvEngine engine, int maxKeys, int maxStoredLocks) {
    super(engine);
    this.engine = engine;
    this.maxKeys = maxKeys;
    this.maxBytes = (long) maxKeys * BYTES_PER_KEY;
    this.snapshots = new SharedSnapshots(engine);
    this.area = new StagingArea(StoredLocks.unknown(maxStoredLocks));
    scanUnknownRanges();
  }

  @Override
  public EngineSnapshot snapshot() {
    return stagedSnapshot();
  }

  private StagedSnapshot stagedSnapshot() {
    while (true) {
      requireOpen();
      SharedSnapshots.Shared shared = snapshots.acquire();
      Contents now = area.contents();
      if (engine.changes() == shared.changes) {
        return new StagedSnapshot(this, shared, now.staged(), now.locks());
      }
      shared.release();
    }
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    requireOpen();
    StagedChanges.Change change = area.contents().staged().of(cf).get(key);
    return change != null ? change.copy() : engine.get(cf, key);
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    try (EngineSnapshot snapshot = snapshot()) {
      return snapshot.multiGet(cf, keys);
    }
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    try (StagedSnapshot snapshot = stagedSnapshot()) {
      return snapshot.lastingIterator(cf, lower, upper, options);
    }
  }

  @Override
  public InPlaceCursor inPlace(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    try (StagedSnapshot snapshot = stagedSnapshot()) {
      return snapshot.lastingCursor(cf, lower, upper, options);
    }
  }

  @Override
  public PrefixCursor nearby(Cf cf) {
    return PrefixCursor.over(iterator(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT));
  }

  @Override
  public PrefixCursor versions() {
    return nearby(Cf.WRITE);
  }

  @Override
  public long changes() {
    return changes.get();
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    EncodedBatch encoded = EncodedBatch.of(batch);
    if (!sync && canStage(encoded)) {
      stage(encoded);
    } else if (!encoded.touches(Cf.LOCK)) {
      drain();
      engine.write(encoded, sync);
    } else if (encoded.deletesRanges() && !StoredLocks.addsLocks(encoded)) {
      deleteRanges(encoded, sync);
    } else {
      afterDrain(() -> store(encoded));
      if (sync) {
        engine.sync();
      }
    }
    changes.addAndGet(Math.min(1, encoded.count()));
  }

  /** A range deletion may wait for a flush, so other writers continue meanwhile. */
  private void deleteRanges(EncodedBatch batch, boolean sync) {
    drain();
    engine.write(batch, sync);
    storing.lock();
    try {
      area.setLocks(area.locks().after(batch, this::isAbsent));
    } finally {
      storing.unlock();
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

  /**
   * A deletion from the write CF needs a new engine snapshot. GC removes a Delete once the
   * compaction filter has dropped the versions it hid, but pooled cursors may still show those.
   */
  private boolean canStage(EncodedBatch batch) {
    return !batch.deletesRanges()
        && !batch.deletesKeys(Cf.WRITE)
        && batch.count() <= maxKeys / BATCH_SHARE
        && batch.sizeBytes() <= maxBytes / BATCH_SHARE;
  }

  /** Drains first, so that a write that fails has changed nothing. */
  private void stage(EncodedBatch batch) {
    if (isFull(area.contents().pending())) {
      makeRoom();
    }
    area.add(batch);
    requireOpen(); // Last, so that closing drains every write that succeeded.
  }

  private void makeRoom() {
    storing.lock();
    try {
      if (isFull(area.contents().pending())) { // unless another writer has drained meanwhile
        drain();
      }
    } finally {
      storing.unlock();
    }
  }

  private boolean isFull(StagedChanges staged) {
    return staged.keys() >= (staged.sawLocks() ? maxKeys : maxKeys / LOCKLESS_SHARE)
        || staged.writtenBytes() >= maxBytes;
  }

  private void drain() {
    if (area.contents().staged() == StagedChanges.NONE) {
      return;
    }
    storing.lock();
    boolean stored = false;
    try {
      StagedChanges taken = area.beginDrain();
      if (taken.keys() > 0) {
        store(taken.toBatch());
      }
      stored = true;
    } finally {
      area.endDrain(stored);
      storing.unlock();
    }
  }

  private void afterDrain(Runnable change) {
    storing.lock();
    try {
      drain();
      change.run();
    } finally {
      storing.unlock();
    }
  }

  /** Writes to the engine, and keeps track of its locks. */
  private void store(EncodedBatch batch) {
    area.setLocks(area.locks().during(batch));
    engine.write(batch, false);
    area.setLocks(area.locks().after(batch, _ -> true));
  }

  @Override
  public void sync() {
    drain();
    engine.sync();
  }

  @Override
  public void flush() {
    drain();
    engine.flush();
    snapshots.trim();
  }

  @Override
  public void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost) {
    drain();
    snapshots.trim();
    engine.compactRange(cf, start, end, bottommost);
    snapshots.trim();
  }

  @Override
  public void ingest(Cf cf, List<Path> files, boolean move) {
    ingestions.writeLock().lock();
    try {
      changeFiles(cf, KeyRange.ALL, () -> engine.ingest(cf, files, move));
    } finally {
      ingestions.writeLock().unlock();
    }
  }

  /** The engine's own lock would let the work stage writes between an ingest's drain and itself. */
  @Override
  public void betweenIngestions(Runnable work) {
    ingestions.readLock().lock();
    try {
      work.run();
    } finally {
      ingestions.readLock().unlock();
    }
  }

  /** Dropping a file of tombstones brings back what they deleted. */
  @Override
  public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
    changeFiles(cf, new KeyRange(start, end), () -> engine.deleteFilesInRange(cf, start, end));
  }

  private void changeFiles(Cf cf, KeyRange range, Runnable change) {
    if (cf != Cf.LOCK) {
      drain();
      change.run();
    } else {
      afterDrain(() -> {
        lockFileChanges++;
        forget(range);
      });
      try {
        change.run();
      } finally {
        afterDrain(() -> {
          lockFileChanges--;
          forget(range);
        });
      }
    }
    changes.incrementAndGet();
  }

  private void forget(KeyRange range) {
    area.setLocks(area.locks().forgetting(range.start(), range.end()));
  }

  @Override
  public long approximateSize(Cf cf, byte[] start, byte[] end) {
    return engine.approximateSize(cf, start, end)
        + area.contents().staged().sum(cf, start, end, (key, value) -> key.length + value.length);
  }

  @Override
  public long approximateKeys(Cf cf, byte[] start, byte[] end) {
    return engine.approximateKeys(cf, start, end)
        + area.contents().staged().sum(cf, start, end, (_, _) -> 1);
  }

  @Override
  public void maintain() {
    snapshots.trim();
    scanUnknownRanges();
    engine.maintain();
  }

  /** Finds the locks of unknown ranges, for as long as they fit. */
  private void scanUnknownRanges() {
    if (!scanning.tryLock()) {
      return;
    }
    try {
      int budget = area.locks().room() / 2;
      for (StoredLocks.Unknown range : area.locks().unknownRanges()) {
        if (budget > 0 && range.isDue()) {
          budget -= scan(range, budget);
        }
      }
    } finally {
      scanning.unlock();
    }
  }

  /** Returns the weight of the keys that it has read. */
  private int scan(StoredLocks.Unknown range, int limit) {
    long before = engine.changes();
    List<byte[]> found = new ArrayList<>();
    int weight = 0;
    ReadOptions once = ReadOptions.DEFAULT.withFillCache(false);
    try (EngineIterator locks = engine.iterator(Cf.LOCK, range.start, range.end, once)) {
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

  /** Gives up if a writer hangs, so that the caller does not. */
  private void resolve(StoredLocks.Unknown range, List<byte[]> found, long changesBefore) {
    try {
      if (!storing.tryLock(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    try {
      if (engine.changes() != changesBefore) {
        found.removeIf(this::isAbsent);
      }
      if (lockFileChanges == 0) {
        area.setLocks(area.locks().resolving(range, found));
      }
    } finally {
      storing.unlock();
    }
  }

  /** The keys of the lock CF that are held in memory because the engine has them. */
  int storedLocks() {
    return area.locks().keys().size();
  }

  boolean isClosed() {
    return closed;
  }

  private void requireOpen() {
    if (closed) {
      throw new EngineException(EngineException.Kind.CLOSED, "the engine is closed");
    }
  }

  /** Staged writes that the engine refuses are lost, as in a crash. */
  @Override
  public void close() {
    storing.lock();
    try {
      if (!closed) {
        closed = true;
        drain();
      }
    } catch (EngineException e) {
      LOG.warn("failed to write staged changes; they will be replayed from the Raft log", e);
    } finally {
      storing.unlock();
      snapshots.trim();
      engine.close();
    }
  }
}
