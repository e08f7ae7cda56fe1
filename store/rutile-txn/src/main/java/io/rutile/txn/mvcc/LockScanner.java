package io.rutile.txn.mvcc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Lists the locks of a range in key order. */
public final class LockScanner {
  private static final int BATCH_LOCKS = Threshold.of(256);

  /** Needed because a lock may carry a large primary key, or an async commit's secondaries. */
  private static final int BATCH_BYTES = Threshold.of(1 << 20);

  /** Receives the locks of a scan. */
  @FunctionalInterface
  public interface Visitor {
    /** Returns whether to continue. {@code bytes} is the size of the lock's key and record. */
    boolean visit(KeyLock lock, int bytes);
  }

  /** The locks that one step of a command handles, bounded by number and by bytes. */
  public static final class Batch implements Visitor {
    private final List<KeyLock> locks = new ArrayList<>();
    private long totalBytes;

    @Override
    public boolean visit(KeyLock lock, int bytes) {
      locks.add(lock);
      totalBytes += bytes;
      return !isFull();
    }

    public List<KeyLock> locks() {
      return locks;
    }

    /** Whether the batch has reached its limit, in which case the range may have more locks. */
    public boolean isFull() {
      return locks.size() >= BATCH_LOCKS || totalBytes >= BATCH_BYTES;
    }
  }

  private LockScanner() {}

  /** Visits the locks of [start, end) that {@code filter} accepts, stored or in memory. */
  public static void scan(
      RegionSnapshot snapshot,
      byte[] encodedStart,
      byte[] encodedEnd,
      Predicate<LockRecord> filter,
      Visitor visitor,
      ReadStatistics statistics) {
    try (EngineIterator stored =
        snapshot.iterator(Cf.LOCK, encodedStart, encodedEnd, ReadOptions.DEFAULT)) {
      statistics.lock().seek++;
      byte[] storedKey = stored.seek(encodedStart) ? stored.key() : null;
      SortedTree<byte[]> unreplicated = snapshot.unreplicatedLocks();
      SortedTree.Node<byte[]> inMemory = unreplicated.ceilingEntry(encodedStart);
      for (boolean more = true; more; statistics.lock().next++) {
        byte[] key;
        byte[] value;
        if (inMemory != null
            && Bytes.inRange(
                inMemory.key, encodedStart, storedKey == null ? encodedEnd : storedKey)) {
          key = inMemory.key;
          value = inMemory.value;
        } else if (storedKey != null) {
          key = storedKey;
          value = stored.value();
          storedKey = stored.next() ? stored.key() : null;
        } else {
          return;
        }
        inMemory = inMemory == null ? null : unreplicated.higherEntry(key);
        LockRecord record = LockCodec.decode(value);
        if (filter.test(record)) {
          more = visitor.visit(new KeyLock(key, record), key.length + value.length);
          statistics.lock().processedKeys++;
        }
      }
    }
  }
}
