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
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers (<em>stages</em>) small writes on the heap, and later writes (<em>drains</em>) them to
 * the underlying engine as one atomic batch.
 *
 * <p>A lock that is released before the drain never reaches the engine, and neither do a region's
 * intermediate apply states. The remaining changes enter the memtables in key order, which keeps
 * the CPU caches warm. Since the engine changes only at a drain, readers share its snapshot and
 * cursors in between.
 *
 * <p><b>Lanes.</b> A {@linkplain WriteBatch#setLane lane} is an ordered stream of writes, such as
 * those of one apply worker. Each lane is staged and drained on its own, so apply workers write to
 * the engine concurrently.
 *
 * <p><b>Durability.</b> A write reaches the engine only after the earlier writes of its own lane
 * and of the {@linkplain WriteBatch#SHARED_LANE shared lane}. Everything else that changes or syncs
 * the engine drains all lanes first.
 *
 * <p><b>Snapshots.</b> A reader takes the engine's snapshot, then the staged changes and the
 * {@linkplain LockIndex lock index}, and retries if the engine's change count has increased
 * meanwhile. A writer removes staged changes only after their drain has increased that count. So
 * the reader sees every write, whether or not the snapshot includes a drain that is in flight.
 *
 * <p>Thread-safe. Readers take no lock. Nothing else may write to the engine's lock CF.
 */
public final class StagedEngine extends ForwardingEngine {
  private static final Logger LOG = LoggerFactory.getLogger(StagedEngine.class);

  /** A lane's byte limit is its key limit times this. */
  private static final int BYTES_PER_KEY = Threshold.of(1 << 10);

  /**
   * A batch is staged only if it is no larger than a lane's limits divided by this. Staging a
   * larger batch would gain nothing.
   */
  private static final int BATCH_LIMIT_DIVISOR = Threshold.of(4);

  /**
   * A lane without lock changes is drained at the key limit divided by this. The writer waits for
   * the drain, and a long drain pays off only when locks are added and removed before reaching the
   * engine.
   */
  private static final int LOCKLESS_LIMIT_DIVISOR = Threshold.of(8);

  private final KvEngine engine;
  private final int maxKeys;
  private final long maxBytes;
  private final SharedSnapshots snapshots;
  private final LockIndex lockIndex;
  private final Object publishLock = new Object();
  private final ReadWriteLock ingestLock = new ReentrantReadWriteLock();
  private final AtomicLong changes = new AtomicLong();

  /** Each is held while staging to its lane or draining it. A thread holds at most one of them. */
  private final ReentrantLock[] laneLocks = new ReentrantLock[StagingArea.LANES];

  private volatile StagingArea stagingArea = StagingArea.EMPTY;
  private volatile boolean closed;

  /**
   * @param engine the underlying engine, which this one takes ownership of; its batches must be
   *     {@link EncodedBatch}es
   * @param maxKeys the number of staged keys at which a lane is drained; 0 disables staging
   * @param maxStoredLocks the maximum number of the engine's lock CF keys to keep in memory
   */
  public StagedEngine(KvEngine engine, int maxKeys, int maxStoredLocks) {
    super(engine);
    this.engine = engine;
    this.maxKeys = maxKeys;
    this.maxBytes = (long) maxKeys * BYTES_PER_KEY;
    this.snapshots = new SharedSnapshots(engine);
    this.lockIndex = new LockIndex(engine, maxStoredLocks);
    Arrays.setAll(laneLocks, _ -> new ReentrantLock());
    lockIndex.scanUnknownRanges();
  }

  @Override
  public EngineSnapshot snapshot() {
    return stagedSnapshot();
  }

  private StagedSnapshot stagedSnapshot() {
    while (true) {
      requireOpen();
      SharedSnapshots.SharedSnapshot shared = snapshots.acquire();
      StagingArea staged = stagingArea;
      StoredLocks locks = lockIndex.locks();
      if (engine.changeCount() == shared.changes) {
        return new StagedSnapshot(this, shared, staged, locks);
      }
      shared.release();
    }
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    requireOpen();
    StagedChanges.Change change = stagingArea.get(cf, key);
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
      return snapshot.detachedIterator(cf, lower, upper, options);
    }
  }

  @Override
  public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    try (StagedSnapshot snapshot = stagedSnapshot()) {
      return snapshot.detachedCursor(cf, lower, upper, options);
    }
  }

  @Override
  public PrefixCursor prefixCursor(Cf cf) {
    return PrefixCursor.wrap(iterator(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT));
  }

  @Override
  public PrefixCursor versionCursor() {
    return prefixCursor(Cf.WRITE);
  }

  @Override
  public long changeCount() {
    return changes.get();
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    EncodedBatch encoded = EncodedBatch.of(batch);
    int lane = sync || encoded.hasRangeDeletes() ? WriteBatch.SHARED_LANE : encoded.lane();
    if (lane != WriteBatch.SHARED_LANE) {
      drain(WriteBatch.SHARED_LANE);
    }
    if (sync || !canStage(encoded) || !tryStage(lane, encoded)) {
      writeThrough(lane, encoded, sync);
    }
    changes.addAndGet(Math.min(1, encoded.count()));
  }

  private void writeThrough(int lane, EncodedBatch batch, boolean sync) {
    if (lane == WriteBatch.SHARED_LANE) {
      drain();
    } else {
      drain(lane);
    }
    if (!batch.touchesCf(Cf.LOCK)) {
      engine.write(batch, sync);
    } else if (batch.hasRangeDeletes() && !StoredLocks.hasLockPuts(batch)) {
      lockIndex.deleteRanges(batch, sync);
    } else {
      lockIndex.write(lane, batch);
      if (sync) {
        engine.sync();
      }
    }
  }

  /**
   * A deletion from the write CF is not staged, because it needs a new engine snapshot. GC removes
   * a Delete record once the compaction filter has dropped the older versions, but pooled cursors
   * may still show those versions.
   */
  private boolean canStage(EncodedBatch batch) {
    return !batch.hasRangeDeletes()
        && !batch.hasPointDeletes(Cf.WRITE)
        && batch.count() <= maxKeys / BATCH_LIMIT_DIVISOR
        && batch.sizeBytes() <= maxBytes / BATCH_LIMIT_DIVISOR;
  }

  /** Tries to stage a batch. A full lane is drained first, so a failed write changes nothing. */
  private boolean tryStage(int lane, EncodedBatch batch) {
    laneLocks[lane].lock();
    try {
      if (isFull(stagingArea.lane(lane))) {
        drain(lane);
      }
      // Check this here as well as in publish. Otherwise the batch could miss a lock that another
      // lane is about to write to the engine.
      if (!stagingArea.canStageIn(lane)) {
        return false;
      }
      boolean staged = publish(lane, stagingArea.lane(lane).with(batch, this::mayBeStored));
      requireOpen(); // Checked last, so that close drains every write that succeeded.
      return staged;
    } finally {
      laneLocks[lane].unlock();
    }
  }

  private boolean mayBeStored(byte[] lock) {
    return lockIndex.locks().mayContain(lock);
  }

  /**
   * Replaces a lane's staged changes, and returns true, unless the staging area does not accept
   * changes in that lane now. Always succeeds for a lane that already has changes.
   */
  private boolean publish(int lane, StagedChanges changes) {
    synchronized (publishLock) {
      boolean admitted = stagingArea.canStageIn(lane);
      if (admitted) {
        stagingArea = stagingArea.with(lane, changes);
      }
      return admitted;
    }
  }

  private boolean isFull(StagedChanges staged) {
    return staged.keyCount()
            >= (staged.hasLockChanges() ? maxKeys : maxKeys / LOCKLESS_LIMIT_DIVISOR)
        || staged.writtenBytes() >= maxBytes;
  }

  private void drain() {
    for (int lane = 0; lane < laneLocks.length; lane++) {
      drain(lane);
    }
  }

  private void drain(int lane) {
    if (stagingArea.lane(lane) == StagedChanges.NONE) {
      return;
    }
    laneLocks[lane].lock();
    try {
      StagedChanges staged = stagingArea.lane(lane);
      if (staged.keyCount() > 0) {
        lockIndex.write(lane, staged.toBatch());
      }
      publish(lane, StagedChanges.NONE);
    } finally {
      laneLocks[lane].unlock();
    }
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
  public void ingest(Cf cf, KeyRange range, List<Path> files, boolean move) {
    ingestLock.writeLock().lock();
    try {
      changeFiles(cf, range, () -> engine.ingest(cf, range, files, move));
    } finally {
      ingestLock.writeLock().unlock();
    }
  }

  /**
   * Uses this class's own lock. With the underlying engine's lock, the work could stage writes
   * after an ingest has drained the lanes but before it adds its files.
   */
  @Override
  public void runWithIngestBlocked(Runnable work) {
    ingestLock.readLock().lock();
    try {
      work.run();
    } finally {
      ingestLock.readLock().unlock();
    }
  }

  /** Counts as a file change, because dropping a file of tombstones resurrects deleted keys. */
  @Override
  public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
    changeFiles(cf, new KeyRange(start, end), () -> engine.deleteFilesInRange(cf, start, end));
  }

  private void changeFiles(Cf cf, KeyRange range, Runnable change) {
    drain();
    if (cf == Cf.LOCK) {
      lockIndex.changeFiles(range, change);
    } else {
      change.run();
    }
    changes.incrementAndGet();
  }

  @Override
  public long approximateSize(Cf cf, byte[] start, byte[] end) {
    return engine.approximateSize(cf, start, end)
        + stagingArea.sum(cf, start, end, (key, value) -> key.length + value.length);
  }

  @Override
  public long approximateKeys(Cf cf, byte[] start, byte[] end) {
    return engine.approximateKeys(cf, start, end) + stagingArea.sum(cf, start, end, (_, _) -> 1);
  }

  @Override
  public void maintain() {
    snapshots.trim();
    lockIndex.scanUnknownRanges();
    engine.maintain();
  }

  /** Returns the number of the engine's lock CF keys in the lock index. */
  int storedLocks() {
    return lockIndex.locks().keys().size();
  }

  boolean isClosed() {
    return closed;
  }

  private void requireOpen() {
    if (closed) {
      throw new EngineException(EngineException.Kind.CLOSED, "the engine is closed");
    }
  }

  /** Drains and closes the engine. If the drain fails, staged writes are lost, as in a crash. */
  @Override
  public synchronized void close() {
    try {
      if (!closed) {
        closed = true;
        drain();
      }
    } catch (EngineException e) {
      LOG.warn("failed to write staged changes; they will be replayed from the Raft log", e);
    } finally {
      snapshots.trim();
      engine.close();
    }
  }
}
