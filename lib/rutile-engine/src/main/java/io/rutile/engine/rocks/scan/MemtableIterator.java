package io.rutile.engine.rocks.scan;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.engine.rocks.ffi.IteratorCalls;
import io.rutile.engine.rocks.ffi.RocksErrors;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * A snapshot's view of the memtables, read through a RocksDB iterator that is restricted to them.
 * That iterator hides tombstones, which may delete keys in SST files. So when it skips a tombstone,
 * the scan falls back to RocksDB's ordinary iterator.
 */
final class MemtableIterator extends SortedRun {
  private final RocksIterator iterator;
  private final OffHeapBuffer callArguments = new OffHeapBuffer();
  private final long iteratorAddress = callArguments.address();
  private final long lengthAddress = iteratorAddress + Long.BYTES;

  /** A copy of the key, since RocksDB may reuse its buffer for the next one. */
  private final OffHeapBuffer key = new OffHeapBuffer();

  MemtableIterator(RocksIterator iterator) {
    this.iterator = iterator;
    OffHeap.putLong(iteratorAddress, iterator.getNativeHandle());
  }

  void seekToFirst() {
    long deletions = SkippedDeletions.count();
    iterator.seekToFirst();
    load(deletions);
  }

  @Override
  boolean isUnordered() {
    return false;
  }

  @Override
  boolean next() {
    long deletions = SkippedDeletions.count();
    IteratorCalls.next(iteratorAddress);
    return load(deletions);
  }

  private boolean load(long deletionsBefore) {
    if (SkippedDeletions.count() != deletionsBefore) {
      throw new FallbackException("a memtable contains a tombstone");
    }
    boolean isOnEntry = IteratorCalls.valid(iteratorAddress);
    if (isOnEntry) {
      long sourceKeyAddress = IteratorCalls.key(iteratorAddress, lengthAddress);
      keyLength = (int) OffHeap.getLong(lengthAddress);
      keyAddress = key.reserve(keyLength);
      OffHeap.copy(sourceKeyAddress, keyAddress, keyLength);
      valueAddress = IteratorCalls.value(iteratorAddress, lengthAddress);
      valueLength = (int) OffHeap.getLong(lengthAddress);
      consumed = false;
    } else {
      try {
        iterator.status();
      } catch (RocksDBException e) {
        if (RocksErrors.isIncomplete(e)) {
          throw new FallbackException("a memtable has too many consecutive hidden entries");
        }
        throw RocksErrors.translate("failed to scan memtables", e);
      }
    }
    valid = isOnEntry; // Set last: a fallback resumes from the previous entry.
    return valid;
  }

  @Override
  public void close() {
    valid = false;
    iterator.close();
    key.close();
    callArguments.close();
  }
}
