package io.rutile.txn.scan;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.mvcc.CfStatistics;
import org.jspecify.annotations.Nullable;

/**
 * A scan's cursor over the lock CF, positioned at the next lock. Most ranges have none, and then a
 * check costs one field read. Owned by the scan.
 */
final class LockCursor implements AutoCloseable {
  private final boolean isReverse;
  private final CfStatistics statistics;
  private final OffHeapBuffer keyBuffer = new OffHeapBuffer();
  private @Nullable EngineIterator locks;
  private int keyLength;

  LockCursor(
      EngineReader reader,
      ScanRange range,
      ReadOptions options,
      boolean enabled,
      CfStatistics statistics,
      boolean isReverse) {
    this.isReverse = isReverse;
    this.statistics = statistics;
    if (enabled) {
      EngineIterator opened = reader.iterator(Cf.LOCK, range.lower(), range.upper(), options);
      locks = opened;
      try {
        if (isReverse) {
          statistics.countSeekForPrev();
          onMoved(opened, opened.seekToLast());
        } else {
          statistics.countSeek();
          onMoved(opened, opened.seekToFirst());
        }
      } catch (RuntimeException e) {
        close();
        throw e;
      }
    }
  }

  boolean isEmpty() {
    return locks == null;
  }

  /** Compares the lock's key with the encoded key at an address. */
  int compareTo(long address, int length) {
    return OffHeap.compare(keyBuffer.address(), keyLength, address, length);
  }

  byte[] key() {
    return OffHeap.toArray(keyBuffer.address(), keyLength);
  }

  /** Returns the lock's record, and advances to the next lock. */
  byte[] take() {
    EngineIterator iterator = locks;
    if (iterator == null) {
      throw new IllegalStateException("there is no lock");
    }
    byte[] record = iterator.value();
    statistics.countFlow(record.length);
    if (isReverse) {
      statistics.countPrev();
      onMoved(iterator, iterator.prev());
    } else {
      statistics.countNext();
      onMoved(iterator, iterator.next());
    }
    return record;
  }

  void countProcessed() {
    statistics.countProcessed(0);
  }

  private void onMoved(EngineIterator iterator, boolean valid) {
    if (valid) {
      byte[] key = iterator.key();
      statistics.countFlow(key.length);
      keyBuffer.set(key);
      keyLength = key.length;
    } else {
      locks = null;
      iterator.close();
    }
  }

  @Override
  public void close() {
    if (locks != null) {
      locks.close();
    }
    keyBuffer.close();
  }
}
