package io.rutile.txn.scan;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.mvcc.CfStatistics;
import io.rutile.txn.mvcc.LockCheck;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.mvcc.RowSink;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.WriteRef;
import io.rutile.txn.record.WriteType;

/**
 * An MVCC scan of a range at a timestamp, forward or reverse, that usually allocates nothing per
 * row. The key and value are exposed by address, and are valid until the next {@link #next}.
 *
 * <pre>{@code
 * rows.hold();
 * try {
 *   while (count++ < 1024 && rows.next()) {
 *     decode(rows.valueAddress(), rows.valueLength());
 *   }
 * } finally {
 *   rows.release();
 * }
 * }</pre>
 *
 * <p>{@link #hold} pins the engine, which cannot close until {@link #release}, so callers pin it
 * for one batch at a time. Within a long batch, the scan briefly unpins it every few hundred
 * entries.
 *
 * <p>Nearly every write record is a plain Put with a short value, which is read in place. Any other
 * record is copied and fully parsed, so the fast path needs little knowledge of the format. Owned
 * by one thread; closed before its snapshot.
 */
public abstract sealed class MvccScanner implements AutoCloseable
    permits ForwardScanner, BackwardScanner {
  /** Steps to try before a seek. */
  static final int SEEK_BOUND = Threshold.of(8);

  /** The maximum number of entries to read before briefly unpinning the engine. */
  private static final int ENTRIES_PER_PIN = Threshold.of(512);

  final ReadSpec spec;
  final EngineReader reader;
  final CfStatistics writeStatistics;
  final InPlaceCursor writes;
  final LockCursor locks;

  /** A copy of the current encoded key, which stays valid when the cursor moves. */
  final OffHeapBuffer savedKey = new OffHeapBuffer();

  /** A copy of a write record, which stays valid when the cursor moves. */
  final OffHeapBuffer savedRecord = new OffHeapBuffer();

  final PlainPut plainPut = new PlainPut();

  /** Whether the write cursor is on an entry. */
  boolean valid;

  boolean metNewerData;

  private final WriteRef parsed = new WriteRef();
  final boolean keyOnly;
  private final LongValues longValues;
  private final OffHeapBuffer lockValue = new OffHeapBuffer();
  private int savedKeyLength;
  private int entriesUntilUnpin = ENTRIES_PER_PIN;

  private long keyAddress;
  private int keyLength;
  private long valueAddress;
  private int valueLength;
  private long commitTs;

  MvccScanner(EngineReader reader, ReadSpec spec, ScanRange range, ReadStatistics statistics) {
    this.reader = reader;
    this.spec = spec;
    this.keyOnly = range.keyOnly();
    this.writeStatistics = statistics.write();
    ReadOptions options = ReadOptions.DEFAULT.withFillCache(spec.fillCache());
    this.writes =
        reader.inPlaceCursor(
            Cf.WRITE, range.lower(), range.upper(), options.withEntries(range.rows()));
    try {
      this.locks =
          new LockCursor(
              reader, range, options, spec.shouldCheckLocks(), statistics.lock(), isReverse());
    } catch (RuntimeException e) {
      writes.close();
      throw e;
    }
    this.longValues = new LongValues(reader, range, options, statistics.data());
  }

  public static MvccScanner forward(
      EngineReader reader, ReadSpec spec, ScanRange range, ReadStatistics statistics) {
    return new ForwardScanner(reader, spec, range, statistics);
  }

  public static MvccScanner backward(
      EngineReader reader, ReadSpec spec, ScanRange range, ReadStatistics statistics) {
    return new BackwardScanner(reader, spec, range, statistics);
  }

  /**
   * Moves to the next row; false at the end.
   *
   * @throws io.rutile.txn.error.TxnException if the next key is locked or, under RCCheckTS, has a
   *     newer version. The scan is then past that key, and can continue
   */
  public abstract boolean next();

  /**
   * Fast path: adds the next rows to the sink in one batch, stopping at a row that needs the slow
   * path. The sink ends up with at most {@code rows} rows. The current row is undefined until the
   * next {@link #next}.
   *
   * @param buffered earlier rows, which are flushed to the sink first
   */
  void addInBulk(RowBuffer buffered, RowSink sink, int rows) {}

  abstract boolean isReverse();

  /**
   * Whether the scan encountered a lock or a version above its timestamp, so that a read of the
   * same data at a later timestamp may differ.
   */
  public final boolean metNewerData() {
    return metNewerData;
  }

  /** Pins the engine. The scan may be used until {@link #release}. */
  public final void hold() {
    writes.hold();
    try {
      longValues.hold();
    } catch (RuntimeException e) {
      writes.release();
      throw e;
    }
  }

  public final void release() {
    longValues.release();
    writes.release();
  }

  /** Address of the row's encoded key, without a timestamp. */
  public final long keyAddress() {
    return keyAddress;
  }

  public final int keyLength() {
    return keyLength;
  }

  public final long valueAddress() {
    return valueAddress;
  }

  /** The length of the row's value; 0 for a key-only scan. */
  public final int valueLength() {
    return valueLength;
  }

  /** The row's commit_ts; 0 if its value was read from a lock. */
  public final long commitTs() {
    return commitTs;
  }

  @Override
  public final void close() {
    writes.close();
    locks.close();
    longValues.close();
    savedKey.close();
    savedRecord.close();
    lockValue.close();
  }

  /** Must be called after each move of the write cursor. */
  final void onMoved(boolean isValid) {
    valid = isValid;
    if (isValid) {
      if (writes.keyLength() < KeyCodec.TIMESTAMP_LENGTH) {
        throw new CorruptionException(ErrorCodes.CODEC_KEY_LENGTH, "write CF key has no timestamp");
      }
      writeStatistics.countFlow(writes.keyLength());
    }
    onEntriesRead(1);
  }

  /**
   * Adds these entries to the request's cost, and briefly unpins the engine every few hundred
   * entries.
   */
  final void onEntriesRead(int entries) {
    writes.charge(entries);
    entriesUntilUnpin -= entries;
    if (entriesUntilUnpin <= 0) {
      entriesUntilUnpin = ENTRIES_PER_PIN;
      release();
      hold();
    }
  }

  /** Length of the encoded key that the write cursor is on. */
  final int cursorKeyLength() {
    return writes.keyLength() - KeyCodec.TIMESTAMP_LENGTH;
  }

  /** Timestamp of the version that the write cursor is on. */
  final long cursorTimestamp() {
    return ~OffHeap.getBigEndianLong(writes.keyAddress() + cursorKeyLength());
  }

  /** Copies the key that the write cursor is on into {@link #savedKey}. */
  final void saveKey() {
    int length = cursorKeyLength();
    OffHeap.copy(writes.keyAddress(), savedKey.reserve(length), length);
    savedKeyLength = length;
  }

  final void saveKey(byte[] key) {
    savedKey.set(key);
    savedKeyLength = key.length;
  }

  /** Whether the write cursor is on a version of the saved key. */
  final boolean isOnSavedKey() {
    return valid
        && cursorKeyLength() == savedKeyLength
        && OffHeap.equal(writes.keyAddress(), savedKey.address(), savedKeyLength);
  }

  final int savedKeyLength() {
    return savedKeyLength;
  }

  final byte[] savedKeyBytes() {
    return OffHeap.toArray(savedKey.address(), savedKeyLength);
  }

  /** Makes the Put in {@link #plainPut} the current row. Always returns true. */
  final boolean emitPlainPut(long key, int length, long timestamp) {
    keyAddress = key;
    keyLength = length;
    commitTs = timestamp;
    if (keyOnly) {
      valueLength = 0;
    } else if (plainPut.isShort()) {
      valueAddress = plainPut.valueAddress();
      valueLength = plainPut.valueLength();
    } else {
      loadValueFromDefaultCf(plainPut.startTs());
    }
    writeStatistics.countProcessed(length + (plainPut.isShort() ? valueLength : 0));
    return true;
  }

  /**
   * Advances the write cursor to the saved key's newest Put or Delete at or after its position, and
   * saves that record. Last-change hints are used to skip long runs of Lock and Rollback records.
   *
   * @return the record's commit_ts, or 0 if there is none
   */
  final long findLatestPutOrDelete() {
    while (isOnSavedKey()) {
      saveRecord(writes.value());
      if (parsed.type().changesValue()) {
        return cursorTimestamp();
      }
      if (parsed.lastChangeTs() == 0 && parsed.lastChangeVersions() > 0) {
        return 0;
      }
      if (parsed.lastChangeVersions() >= SEEK_BOUND) {
        return loadLastChange(parsed.lastChangeTs());
      }
      writeStatistics.countNext();
      onMoved(writes.next());
    }
    return 0;
  }

  private long loadLastChange(long timestamp) {
    byte[] engineKey = KeyCodec.appendTimestamp(savedKeyBytes(), timestamp);
    writeStatistics.countGet();
    byte[] record = reader.get(Cf.WRITE, engineKey);
    if (record == null) {
      return 0;
    }
    writeStatistics.countFlow(engineKey.length);
    saveRecord(record);
    return parsed.type().changesValue() ? timestamp : 0;
  }

  private void saveRecord(byte[] record) {
    writeStatistics.countFlow(record.length);
    savedRecord.set(record);
    parse(record);
  }

  /** Parses the saved record. */
  final void parse(byte[] record) {
    parsed.parse(record);
  }

  final boolean isSavedRecordDelete() {
    return parsed.type() == WriteType.DELETE;
  }

  /** Makes the saved record the current row, if it is a visible Put. */
  final boolean emitSavedRecord(long timestamp) {
    if (timestamp == 0 || parsed.type() != WriteType.PUT || !parsed.isUsableAt(spec.readTs())) {
      return false;
    }
    keyAddress = savedKey.address();
    keyLength = savedKeyLength;
    commitTs = timestamp;
    if (keyOnly) {
      valueLength = 0;
    } else if (parsed.hasShortValue()) {
      valueAddress = savedRecord.address() + parsed.shortValueOffset();
      valueLength = parsed.shortValueLength();
    } else {
      loadValueFromDefaultCf(parsed.startTs());
    }
    writeStatistics.countProcessed(keyLength + (parsed.hasShortValue() ? valueLength : 0));
    return true;
  }

  private void loadValueFromDefaultCf(long startTs) {
    longValues.find(keyAddress, keyLength, startTs);
    valueAddress = longValues.address();
    valueLength = longValues.length();
  }

  /**
   * Whether to read the key's value from its lock.
   *
   * @throws io.rutile.txn.error.TxnException if the lock blocks the read
   */
  final boolean shouldReadFromLock(byte[] key, byte[] lock) {
    return LockCheck.check(key, LockCodec.decode(lock), spec) == LockCheck.Verdict.READ_THROUGH;
  }

  /** Makes the value in the saved key's lock the current row. Returns false for a deletion. */
  final boolean emitLockValue(byte[] record) {
    if (!(LockCodec.decode(record) instanceof Lock lock) || lock.type() != LockType.PUT) {
      return false;
    }
    keyAddress = savedKey.address();
    keyLength = savedKeyLength;
    commitTs = 0;
    byte[] value = lock.shortValue();
    if (keyOnly) {
      valueLength = 0;
    } else if (value != null) {
      valueAddress = lockValue.set(value);
      valueLength = value.length;
    } else {
      loadValueFromDefaultCf(lock.startTs());
    }
    locks.countProcessed();
    return true;
  }
}
