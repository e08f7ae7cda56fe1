package io.rutile.txn.scan;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.mvcc.CfStatistics;
import org.jspecify.annotations.Nullable;

/**
 * Loads a scan's long values from the default CF. The first value is read by a point lookup. Later
 * values are read with a cursor, since the next value is nearly always the cursor's next entry.
 * Owned by the scan.
 */
final class LongValues implements AutoCloseable {
  private final EngineReader reader;
  private final ScanRange range;
  private final ReadOptions options;
  private final CfStatistics statistics;
  private final OffHeapBuffer target = new OffHeapBuffer();
  private final OffHeapBuffer lookupBuffer = new OffHeapBuffer();
  private @Nullable InPlaceCursor cursor;
  private boolean valid;
  private boolean first = true;
  private long address;
  private int length;

  LongValues(EngineReader reader, ScanRange range, ReadOptions options, CfStatistics statistics) {
    this.reader = reader;
    this.range = range;
    this.options = options;
    this.statistics = statistics;
  }

  void hold() {
    if (cursor != null) {
      cursor.hold();
    }
  }

  void release() {
    if (cursor != null) {
      cursor.release();
    }
  }

  long address() {
    return address;
  }

  int length() {
    return length;
  }

  /**
   * Finds the value that a transaction wrote for the encoded key at an address.
   *
   * @throws io.rutile.txn.error.TxnException DefaultNotFound if it is missing
   */
  void find(long key, int keyLength, long startTs) {
    boolean found =
        first ? lookUp(key, keyLength, startTs) : findWithCursor(key, keyLength, startTs);
    if (!found) {
      byte[] encodedKey = OffHeap.toArray(key, keyLength);
      throw new TxnError.DefaultNotFound(KeyCodec.decode(encodedKey), startTs).exception();
    }
    statistics.countProcessed(length);
    statistics.countFlow(length);
  }

  private boolean lookUp(long key, int keyLength, long startTs) {
    first = false;
    statistics.countGet();
    byte[] engineKey = KeyCodec.appendTimestamp(OffHeap.toArray(key, keyLength), startTs);
    byte[] value = reader.get(Cf.DEFAULT, engineKey);
    if (value == null) {
      return false;
    }
    address = lookupBuffer.set(value);
    length = value.length;
    return true;
  }

  private boolean findWithCursor(long key, int keyLength, long startTs) {
    int targetLength = keyLength + KeyCodec.TIMESTAMP_LENGTH;
    long targetAddress = target.reserve(targetLength);
    OffHeap.copy(key, targetAddress, keyLength);
    OffHeap.putLong(targetAddress + keyLength, Long.reverseBytes(~startTs));
    InPlaceCursor iterator = cursor;
    if (iterator == null) {
      iterator = reader.inPlaceCursor(Cf.DEFAULT, range.lower(), range.upper(), options);
      cursor = iterator;
      iterator.hold();
    } else if (valid) {
      valid = stepToward(iterator, targetAddress, targetLength);
    }
    if (!valid
        || OffHeap.compare(iterator.keyAddress(), iterator.keyLength(), targetAddress, targetLength)
            != 0) {
      statistics.countSeek();
      valid = iterator.seek(OffHeap.toArray(targetAddress, targetLength));
    }
    if (!valid
        || OffHeap.compare(iterator.keyAddress(), iterator.keyLength(), targetAddress, targetLength)
            != 0) {
      return false;
    }
    address = iterator.valueAddress();
    length = iterator.valueLength();
    return true;
  }

  /** Takes a few steps toward the target key, in either direction. */
  private boolean stepToward(InPlaceCursor iterator, long targetAddress, int targetLength) {
    int initialCmp =
        OffHeap.compare(iterator.keyAddress(), iterator.keyLength(), targetAddress, targetLength);
    int cmp = initialCmp;
    for (int steps = 0; steps < MvccScanner.SEEK_BOUND && cmp != 0; steps++) {
      if (cmp < 0 != initialCmp < 0) {
        return true;
      }
      boolean moved;
      if (cmp < 0) {
        statistics.countNext();
        moved = iterator.next();
      } else {
        statistics.countPrev();
        moved = iterator.prev();
      }
      if (!moved) {
        return false;
      }
      cmp =
          OffHeap.compare(iterator.keyAddress(), iterator.keyLength(), targetAddress, targetLength);
    }
    return true;
  }

  @Override
  public void close() {
    if (cursor != null) {
      cursor.close();
    }
    target.close();
    lookupBuffer.close();
  }
}
