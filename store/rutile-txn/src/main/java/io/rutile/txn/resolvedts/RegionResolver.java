package io.rutile.txn.resolvedts;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.CorruptionException;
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
 * Follows the locks of one region during one leadership.
 *
 * <p>From {@link #begin} on it keeps the changes that are applied; then the region's locks are read
 * from a snapshot, the kept changes that are newer are laid over them, and from then on every
 * change is taken in at once. Laying a change over a snapshot that holds it already does no harm: a
 * change sets the state of a key.
 *
 * <p>Only locks that will change a value count: pessimistic ones become others before they commit,
 * and a commit of type Lock shows readers nothing. A lock bounds the resolved timestamp by its
 * start_ts, one of a pipelined transaction by what {@link PipelinedTxns} knows.
 *
 * <p>Safe for use by any thread.
 */
public final class RegionResolver {
  /** With more locks than this, searching them for every range is not worth it. */
  private static final int SEARCHED_LOCKS_MAX = 1024;

  private enum Phase {
    /** Knows nothing. */
    IDLE,
    /** Keeps changes while a snapshot is read. */
    READING,
    READY,
    /** Something in the lock family is no lock. */
    UNREADABLE
  }

  private record Change(long index, Modify modify) {}

  private final LongUnaryOperator pipelinedFloor;
  private Phase phase = Phase.IDLE;
  private OpenLocks locks = new OpenLocks();
  private OpenLocks pipelined = new OpenLocks();
  private List<Change> kept = new ArrayList<>();
  private long keptBytes;
  private long readIndex;

  /** Grows with every reading of the locks, so that one that was given up changes nothing. */
  private long reading;

  /**
   * @param pipelinedFloor see {@link PipelinedTxns#floor}
   */
  public RegionResolver(LongUnaryOperator pipelinedFloor) {
    this.pipelinedFloor = pipelinedFloor;
  }

  /** One that knows nothing yet, for another range. */
  public RegionResolver successor() {
    return new RegionResolver(pipelinedFloor);
  }

  /** Changes were applied at {@code index}. Called in the order of the log; never throws. */
  public synchronized void onApplied(long index, List<Modify> modifies) {
    if (phase == Phase.IDLE || phase == Phase.UNREADABLE) {
      return;
    }
    for (Modify modify : modifies) {
      if (cf(modify) != Cf.LOCK) {
        continue;
      }
      if (phase == Phase.READING) {
        kept.add(new Change(index, modify));
        keptBytes += sizeOf(modify);
      } else {
        take(modify);
      }
    }
  }

  /**
   * Somebody is about to take a snapshot and read it.
   *
   * @return the number of this reading; 0 when there is nothing to read: that is being done, or
   *     was, or is in vain
   */
  public synchronized long begin() {
    if (phase != Phase.IDLE) {
      return 0;
    }
    phase = Phase.READING;
    return ++reading;
  }

  /** Forgets everything: the locks have to be read anew. */
  public synchronized void reset() {
    phase = Phase.IDLE;
    clear();
  }

  private void clear() {
    locks = new OpenLocks();
    pipelined = new OpenLocks();
    kept = new ArrayList<>();
    keptBytes = 0;
  }

  /** Reads the locks of a snapshot that was asked for after {@link #begin} gave the number. */
  public void read(long number, RegionSnapshot snapshot) {
    List<Modify> found = new ArrayList<>();
    try (EngineIterator rows =
        snapshot.iterator(Cf.LOCK, snapshot.startKey(), snapshot.endKey(), ReadOptions.DEFAULT)) {
      for (boolean valid = rows.seek(snapshot.startKey()); valid; valid = rows.next()) {
        byte[] value = rows.value();
        if (isOpen(value)) {
          found.add(new Modify.Put(Cf.LOCK, rows.key(), value));
        }
      }
    }
    onRead(number, snapshot.lastIndex(), found);
  }

  private synchronized void onRead(long number, long index, List<Modify> found) {
    if (phase != Phase.READING || number != reading) {
      return;
    }
    phase = Phase.READY;
    readIndex = index;
    found.forEach(this::take);
    for (Change change : kept) {
      if (change.index() > index) {
        take(change.modify());
      }
    }
    kept = new ArrayList<>();
    keptBytes = 0;
  }

  /** The last entry of the snapshot in which the locks were read. */
  public synchronized long readIndex() {
    return readIndex;
  }

  /** Whether the region's locks have been read. */
  public synchronized boolean isReady() {
    return phase == Phase.READY;
  }

  /**
   * The resolved timestamp: the largest one up to {@code timestamp} at which no open lock can
   * commit; 0 while the locks are not known.
   *
   * @param timestamp every commit that is not applied yet, and has no lock applied either, lies
   *     above it
   */
  public synchronized long resolve(long timestamp) {
    if (phase != Phase.READY) {
      return 0;
    }
    OptionalLong oldest = locks.oldest();
    return belowPipelined(oldest.isPresent() ? lesser(oldest.getAsLong(), timestamp) : timestamp);
  }

  /**
   * Like {@link #resolve}, for any range of encoded keys, which locks outside it need not hold
   * back. The function reflects the locks as they are now.
   */
  public synchronized ToLongFunction<KeyRange> resolveRanges(long timestamp) {
    long ofRegion = resolve(timestamp);
    if (phase != Phase.READY || locks.size() > SEARCHED_LOCKS_MAX) {
      return _ -> ofRegion;
    }
    long limit = belowPipelined(timestamp);
    List<Map.Entry<byte[], Long>> open = locks.list();
    return range -> {
      long resolved = limit;
      for (Map.Entry<byte[], Long> lock : open) {
        if (Bytes.inRange(lock.getKey(), range.start(), range.end())) {
          resolved = lesser(resolved, lock.getValue());
        }
      }
      return resolved;
    };
  }

  private long belowPipelined(long timestamp) {
    long resolved = timestamp;
    for (long startTs : pipelined.owners()) {
      resolved = lesser(resolved, pipelinedFloor.applyAsLong(startTs));
    }
    return resolved;
  }

  private static long lesser(long a, long b) {
    return Long.compareUnsigned(a, b) <= 0 ? a : b;
  }

  /** Locks that hold the resolved timestamp back or may do so. */
  public synchronized int openLocks() {
    return locks.size() + pipelined.size();
  }

  /** Approximate memory. */
  public synchronized long bytes() {
    return locks.bytes() + pipelined.bytes() + keptBytes;
  }

  private void take(Modify modify) {
    switch (modify) {
      case Modify.Put put -> {
        try {
          Lock lock = openLock(put.value());
          if (lock == null) {
            remove(put.key());
          } else if (lock.generation() == 0) {
            pipelined.remove(put.key());
            locks.put(put.key(), lock.startTs());
          } else {
            locks.remove(put.key());
            pipelined.put(put.key(), lock.startTs());
          }
        } catch (CorruptionException e) {
          // Raw data of API V1 may stand in the lock family. Nothing is resolved then.
          phase = Phase.UNREADABLE;
          clear();
        }
      }
      case Modify.Delete delete -> remove(delete.key());
      case Modify.DeleteRange range -> {
        if (!range.notifyOnly()) {
          locks.removeRange(range.start(), range.end());
          pipelined.removeRange(range.start(), range.end());
        }
      }
    }
  }

  private void remove(byte[] key) {
    locks.remove(key);
    pipelined.remove(key);
  }

  /** Whether the record is to be looked at: not a lock that will change nothing. */
  private static boolean isOpen(byte[] record) {
    try {
      return openLock(record) != null;
    } catch (CorruptionException e) {
      return true;
    }
  }

  /** A lock that will change a value; null for others. */
  private static @Nullable Lock openLock(byte[] record) {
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

  private static long sizeOf(Modify modify) {
    return switch (modify) {
      case Modify.Put put -> put.key().length + put.value().length;
      case Modify.Delete delete -> delete.key().length;
      case Modify.DeleteRange range -> range.start().length + range.end().length;
    };
  }
}
