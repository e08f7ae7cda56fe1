package io.rutile.txn.resolvedts;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.Modify;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.LockType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the locks of one region, to compute its resolved ts, while this store leads it in one
 * term.
 *
 * <p>A scan loads the locks of a snapshot, then replays the newer changes that were buffered since
 * {@link #beginScan}. From then on, each applied change is tracked at once.
 *
 * <p>Only locks that will change a value count: pessimistic locks are prewritten before they
 * commit, and a commit of type Lock is invisible to readers. A lock bounds the resolved ts by its
 * start_ts, except that a pipelined transaction's bound comes from {@link PipelinedTxns}.
 *
 * <p>Memory is charged to a quota that all regions share. When over a third of the quota is in use,
 * large transactions are summarized: only some of their locks are tracked (see {@link OpenLocks}).
 * When a summarized transaction may have ended, the region is scanned again, and the old locks keep
 * bounding the resolved ts until the scan is done. A region that still exceeds the quota drops its
 * locks, and does not advance its resolved ts until a later scan fits in the quota.
 *
 * <p>Thread-safe.
 */
public final class RegionResolver {
  /**
   * With more locks than this, all ranges get the region's resolved ts, since searching the locks
   * for each range would cost too much.
   */
  private static final int MAX_SEARCHED_LOCKS = 1024;

  /**
   * When memory is scarce, the limit on a transaction's tracked keys per region is the quota
   * divided by this.
   */
  private static final long QUOTA_BYTES_PER_KEY = 512 << 10;

  /**
   * The last quarter of the quota is reserved for regions that hold less than this fraction (1/n)
   * of it.
   */
  private static final int SMALL_SHARE = 64;

  private static final int CHANGE_OVERHEAD_BYTES = 96;
  private static final ReadOptions NO_CACHE = ReadOptions.DEFAULT.withFillCache(false);

  private record Change(long index, Modify modify) {}

  private record Locks(OpenLocks ordinary, OpenLocks pipelined) {
    long bytes() {
      return ordinary.bytes() + pipelined.bytes();
    }
  }

  private static final class Scan {
    final Locks found = new Locks(new OpenLocks(), new OpenLocks());
    final List<Change> buffered = new ArrayList<>();
    long bufferedBytes;
  }

  private final LongUnaryOperator pipelinedFloor;
  private final MemoryQuota quota;
  private @Nullable Locks locks;
  private @Nullable Scan scan;
  private long scannedIndex;
  private long chargedBytes;

  /** The ID of the latest scan, so that results from an abandoned scan can be ignored. */
  private long latestScanId;

  /** Whether the lock CF holds a record that is not a lock, which RawKV on API V1 can write. */
  private boolean unreadable;

  private boolean overQuota;
  private boolean closed;

  /**
   * @param pipelinedFloor see {@link PipelinedTxns#floor}
   */
  public RegionResolver(LongUnaryOperator pipelinedFloor, MemoryQuota quota) {
    this.pipelinedFloor = pipelinedFloor;
    this.quota = quota;
  }

  /** Closes this resolver, and returns an empty one for the region's new range. */
  public RegionResolver successor() {
    close();
    return new RegionResolver(pipelinedFloor, quota);
  }

  /** Tracks the changes applied at {@code index}. Called in log order; never throws. */
  public synchronized void onApplied(long index, List<Modify> modifies) {
    for (Modify modify : modifies) {
      if (cf(modify) != Cf.LOCK) {
        continue;
      }
      if (scan != null) {
        scan.buffered.add(new Change(index, modify));
        scan.bufferedBytes += CHANGE_OVERHEAD_BYTES + modify.sizeBytes();
      }
      if (locks != null && index > scannedIndex) {
        track(locks, modify);
      }
      updateCharge();
    }
  }

  /** Whether {@link #beginScan} would start a scan. */
  public synchronized boolean needsScan() {
    if (closed || unreadable || scan != null) {
      return false;
    }
    return locks == null
        || locks.ordinary.oldestMayHaveEnded()
        || locks.pipelined.anyMayHaveEnded();
  }

  /**
   * Starts a scan. The caller then takes a snapshot and passes it to {@link #scanLocks}.
   *
   * @return the scan's ID, or 0 if no scan is needed
   */
  public synchronized long beginScan() {
    if (!needsScan()) {
      return 0;
    }
    scan = new Scan();
    return ++latestScanId;
  }

  /** Drops all locks, so that they have to be scanned again. */
  public synchronized void reset() {
    locks = null;
    scan = null;
    unreadable = false;
    quota.release(chargedBytes);
    chargedBytes = 0;
  }

  /** Releases the resolver's memory. It cannot resolve afterwards. */
  public synchronized void close() {
    closed = true;
    reset();
  }

  /** Reads the locks of a snapshot that was requested after this scan's {@link #beginScan}. */
  public void scanLocks(long scanId, RegionSnapshot snapshot) {
    try (EngineIterator rows =
        snapshot.iterator(Cf.LOCK, snapshot.startKey(), snapshot.endKey(), NO_CACHE)) {
      for (boolean valid = rows.seek(snapshot.startKey()); valid; valid = rows.next()) {
        if (!addToScan(scanId, new Modify.Put(Cf.LOCK, rows.key(), rows.value()))) {
          return;
        }
      }
    }
    finishScan(scanId, snapshot.lastIndex());
  }

  /** Returns false if the scan has been abandoned. */
  private synchronized boolean addToScan(long scanId, Modify modify) {
    if (scan == null || scanId != latestScanId) {
      return false;
    }
    track(scan.found, modify);
    updateCharge();
    return scan != null;
  }

  private synchronized void finishScan(long scanId, long index) {
    Scan finished = scan;
    if (finished == null || scanId != latestScanId) {
      return;
    }
    for (Change change : finished.buffered) {
      if (change.index() > index && !addToScan(scanId, change.modify())) {
        return;
      }
    }
    locks = finished.found;
    scan = null;
    scannedIndex = index;
    overQuota = false;
    updateCharge();
  }

  private void updateCharge() {
    long bytes =
        (locks == null ? 0 : locks.bytes())
            + (scan == null ? 0 : scan.found.bytes() + scan.bufferedBytes);
    long growth = bytes - chargedBytes;
    if (growth == 0) {
      return;
    }
    quota.charge(growth);
    chargedBytes = bytes;
    long limit = quota.limitBytes();
    if (growth > 0 && quota.usedBytes() > (bytes < limit / SMALL_SHARE ? limit : limit / 4 * 3)) {
      reset();
      overQuota = true;
    }
  }

  /** The index of the last Raft entry in the snapshot from which the locks were read. */
  public synchronized long scannedIndex() {
    return scannedIndex;
  }

  /** Whether the region's locks have been read. */
  public synchronized boolean isReady() {
    return locks != null;
  }

  /** Whether the locks were dropped for lack of memory, and no scan has succeeded since. */
  public synchronized boolean isOverQuota() {
    return overQuota;
  }

  /**
   * Returns the resolved ts: the largest timestamp up to {@code timestamp} at which no open lock
   * can commit. Returns 0 while the locks are not known.
   *
   * @param timestamp an upper bound, which must be below the commit_ts of every transaction whose
   *     lock and commit have not been applied yet
   */
  public synchronized long resolve(long timestamp) {
    if (locks == null) {
      return 0;
    }
    OptionalLong oldest = locks.ordinary.oldest();
    return capByPipelinedTxns(
        locks.pipelined, oldest.isPresent() ? minTs(oldest.getAsLong(), timestamp) : timestamp);
  }

  /**
   * Like {@link #resolve}, but returns a function that gives the resolved ts of any range of
   * encoded keys, which locks outside that range need not hold back. The function reflects the
   * locks at the time of this call.
   */
  public synchronized ToLongFunction<KeyRange> resolveRanges(long timestamp) {
    long regionResolvedTs = resolve(timestamp);
    if (locks == null
        || !locks.ordinary.isComplete()
        || locks.ordinary.size() > MAX_SEARCHED_LOCKS) {
      return _ -> regionResolvedTs;
    }
    long limit = capByPipelinedTxns(locks.pipelined, timestamp);
    List<Map.Entry<byte[], Long>> open = locks.ordinary.list();
    return range -> {
      long resolved = limit;
      for (Map.Entry<byte[], Long> lock : open) {
        if (Bytes.inRange(lock.getKey(), range.start(), range.end())) {
          resolved = minTs(resolved, lock.getValue());
        }
      }
      return resolved;
    };
  }

  private long capByPipelinedTxns(OpenLocks pipelined, long timestamp) {
    long resolved = timestamp;
    for (long startTs : pipelined.owners()) {
      resolved = minTs(resolved, pipelinedFloor.applyAsLong(startTs));
    }
    return resolved;
  }

  private static long minTs(long a, long b) {
    return Long.compareUnsigned(a, b) <= 0 ? a : b;
  }

  /** The number of locks that are tracked by key. */
  synchronized int openLocks() {
    return locks == null ? 0 : locks.ordinary.size() + locks.pipelined.size();
  }

  private void track(Locks target, Modify modify) {
    switch (modify) {
      case Modify.Put put -> {
        try {
          set(target, put.key(), decodeIfChangesValue(put.value()));
        } catch (CorruptionException e) {
          reset();
          unreadable = true;
        }
      }
      case Modify.Delete delete -> set(target, delete.key(), null);
      case Modify.DeleteRange range -> {
        if (!range.notifyOnly()) {
          target.ordinary.removeRange(range.start(), range.end());
          target.pipelined.removeRange(range.start(), range.end());
        }
      }
    }
  }

  private void set(Locks target, byte[] key, @Nullable Lock lock) {
    if (lock == null) {
      target.ordinary.remove(key);
      target.pipelined.remove(key);
    } else if (lock.generation() == 0) {
      target.pipelined.remove(key);
      target.ordinary.put(key, lock.startTs(), maxKeysPerTransaction());
    } else {
      target.ordinary.remove(key);
      target.pipelined.put(key, lock.startTs(), maxKeysPerTransaction());
    }
  }

  private int maxKeysPerTransaction() {
    long limit = quota.limitBytes();
    return quota.usedBytes() <= limit / 3
        ? Integer.MAX_VALUE
        : Math.clamp(limit / QUOTA_BYTES_PER_KEY, 1, Integer.MAX_VALUE);
  }

  /** Decodes a lock, and returns it if it will change a value, otherwise null. */
  private static @Nullable Lock decodeIfChangesValue(byte[] record) {
    LockRecord decoded = LockCodec.decode(record);
    return decoded instanceof Lock lock
            && (lock.type() == LockType.PUT || lock.type() == LockType.DELETE)
        ? lock
        : null;
  }

  private static Cf cf(Modify modify) {
    return switch (modify) {
      case Modify.Put put -> put.cf();
      case Modify.Delete delete -> delete.cf();
      case Modify.DeleteRange range -> range.cf();
    };
  }
}
