package io.rutile.cdc;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.region.Modify;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.scan.Change;
import io.rutile.txn.scan.DeltaScanner;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decodes transactional data by the rules that TiCDC relies on.
 *
 * <ul>
 *   <li>A put or delete lock is a PREWRITE with the value and the old value. Other locks change
 *       nothing and are skipped.
 *   <li>A commit record is a COMMIT, which TiCDC matches with its PREWRITE; a COMMIT without a
 *       PREWRITE is a fatal error in TiCDC. A version that never had a lock (1PC, flashback) or
 *       that the incremental scan found is a self-contained COMMITTED row instead.
 *   <li>A rollback record is a ROLLBACK. A commit record that was rewritten to mark an overlapped
 *       rollback is also a ROLLBACK.
 * </ul>
 */
final class TxnRowDecoder implements RowDecoder {
  /** Txn source bits of physical imports, restores and lossy DDL, which are never replicated. */
  private static final long NEVER_REPLICATED = 0x1FF00;

  /** Txn source bits of writes that TiCDC made itself. */
  private static final long WRITTEN_BY_CDC = 0xFF;

  private final KvEngine engine;
  private final KeyRange range;
  private final long checkpointTs;
  private final long filteredSources;
  private final boolean withOldValues;
  private final OldValueReader oldValues;

  /**
   * @param range encoded keys
   * @param filterLoop whether to skip the writes of TiCDC, for bidirectional replication
   */
  TxnRowDecoder(
      KvEngine engine,
      KeyRange range,
      long checkpointTs,
      boolean filterLoop,
      boolean withOldValues) {
    this.withOldValues = withOldValues;
    this.engine = engine;
    this.range = range;
    this.checkpointTs = checkpointTs;
    this.filteredSources = NEVER_REPLICATED | (filterLoop ? WRITTEN_BY_CDC : 0);
    this.oldValues = new OldValueReader(engine, range);
  }

  @Override
  public RowCursor scan(RegionSnapshot snapshot) {
    return new Scan(DeltaScanner.allChanges(snapshot, range.start(), range.end(), checkpointTs));
  }

  @Override
  public RowCursor decode(AppliedBatch batch) {
    return new Entry(batch);
  }

  @Override
  public void releaseCursors() {
    oldValues.close();
  }

  private boolean isFiltered(Change change) {
    return (txnSource(change) & filteredSources) != 0;
  }

  private static long txnSource(Change change) {
    return switch (change) {
      case Change.Prewrite prewrite -> prewrite.lock().txnSource();
      case Change.Commit commit -> commit.write().txnSource();
    };
  }

  /** Returns the timestamp at which the value that a change replaces is visible. */
  private static long oldValueTs(Change change) {
    return switch (change) {
      case Change.Prewrite(byte[] _, Lock lock) ->
          Long.compareUnsigned(lock.forUpdateTs(), lock.startTs()) > 0
              ? lock.forUpdateTs()
              : lock.startTs();
      case Change.Commit commit -> commit.commitTs() - 1;
    };
  }

  /** Returns a PREWRITE or COMMITTED row without its values. */
  private static Row.Builder header(Change change) {
    Row.Builder row =
        Row.newBuilder()
            .setStartTs(change.startTs())
            .setKey(unsafeWrap(KeyCodec.decode(change.key())))
            .setOpType(change.isPut() ? Row.OpType.PUT : Row.OpType.DELETE)
            .setTxnSource(txnSource(change));
    return switch (change) {
      case Change.Prewrite _ -> row.setType(LogType.PREWRITE);
      case Change.Commit commit -> row.setType(LogType.COMMITTED).setCommitTs(commit.commitTs());
    };
  }

  private static PendingRow rollback(byte[] key, long startTs) {
    Row.Builder row =
        Row.newBuilder()
            .setType(LogType.ROLLBACK)
            .setStartTs(startTs)
            .setKey(unsafeWrap(KeyCodec.decode(key)));
    return PendingRow.of(row, LazyValue.EMPTY, LazyValue.EMPTY);
  }

  private final class Scan implements RowCursor {
    private final DeltaScanner scanner;
    private final OldValueReader scanOldValues = new OldValueReader(engine, range);

    Scan(DeltaScanner scanner) {
      this.scanner = scanner;
    }

    @Override
    public @Nullable PendingRow next() {
      for (Change change = scanner.next(); change != null; change = scanner.next()) {
        if (!isFiltered(change)) {
          return row(change);
        }
      }
      return null;
    }

    private PendingRow row(Change change) {
      return PendingRow.of(
          header(change),
          new LazyValue(scanner.valueLength(change), () -> scanner.value(change)),
          withOldValues
              ? scanOldValues.valueAt(change.key(), oldValueTs(change))
              : LazyValue.EMPTY);
    }

    @Override
    public void releaseCursors() {
      scanner.releaseCursors();
      scanOldValues.close();
    }

    @Override
    public void close() {
      try (scanner) {
        scanOldValues.close();
      }
    }
  }

  /** The rows of one applied Raft entry. */
  private final class Entry implements RowCursor {
    private final Iterator<Modify> modifies;
    private final boolean onePc;
    private final OldValueHints hints;
    private final Map<ByteString, byte[]> longValues = new HashMap<>();

    /** The unsent write records. A request may repeat a key, and only its last record is stored. */
    private final Map<ByteString, byte[]> writes = new HashMap<>();

    Entry(AppliedBatch batch) {
      this.modifies = batch.modifies().iterator();
      this.onePc = batch.onePc();
      this.hints = new OldValueHints(batch.oldValues());
      for (Modify modify : batch.modifies()) {
        if (modify instanceof Modify.Put put && put.cf() == Cf.DEFAULT) {
          longValues.put(unsafeWrap(put.key()), put.value());
        } else if (modify instanceof Modify.Put put && put.cf() == Cf.WRITE) {
          writes.put(unsafeWrap(put.key()), put.value());
        }
      }
    }

    @Override
    public @Nullable PendingRow next() {
      PendingRow row = null;
      while (row == null && modifies.hasNext()) {
        if (modifies.next() instanceof Modify.Put put) {
          row =
              switch (put.cf()) {
                case LOCK -> ofLock(put.key(), put.value());
                case WRITE -> {
                  byte[] record = writes.remove(unsafeWrap(put.key()));
                  yield record == null ? null : ofWrite(put.key(), record);
                }
                case DEFAULT, RAFT -> null;
              };
        }
      }
      return row;
    }

    private @Nullable PendingRow ofLock(byte[] key, byte[] record) {
      return Bytes.inRange(key, range.start(), range.end())
              && LockCodec.decode(record) instanceof Lock lock
              && (lock.type() == LockType.PUT || lock.type() == LockType.DELETE)
          ? rowWithValues(new Change.Prewrite(key, lock))
          : null;
    }

    private @Nullable PendingRow ofWrite(byte[] versionedKey, byte[] record) {
      byte[] key = KeyCodec.truncateTimestamp(versionedKey);
      if (!Bytes.inRange(key, range.start(), range.end())) {
        return null;
      }
      long timestamp = KeyCodec.timestamp(versionedKey);
      Write write = WriteCodec.decode(record);
      // Only a rollback sets a GC fence, on the existing commit record that has its timestamp.
      if (write.type() == WriteType.ROLLBACK || write.gcFence() != null) {
        return rollback(key, timestamp);
      }
      Change.Commit commit = new Change.Commit(key, timestamp, write, record);
      if (!write.type().changesValue() || isFiltered(commit)) {
        return null;
      }
      if (onePc) {
        // The commit ts of 1PC is computed, so it can be older than a checkpoint taken earlier.
        return Long.compareUnsigned(timestamp, checkpointTs) > 0 ? rowWithValues(commit) : null;
      }
      LazyValue value = LazyValue.of(Objects.requireNonNullElse(write.shortValue(), Bytes.EMPTY));
      return PendingRow.of(header(commit).setType(LogType.COMMIT), value, LazyValue.EMPTY);
    }

    /**
     * Returns the row with its value and old value, or null if it is skipped. A long value is
     * written in the same entry as its lock. If the value is absent, the entry only updates a lock
     * that was sent earlier, as a heartbeat does.
     */
    private @Nullable PendingRow rowWithValues(Change change) {
      byte[] key = change.key();
      byte[] value =
          change.hasLongValue()
              ? longValues.get(unsafeWrap(KeyCodec.appendTimestamp(key, change.startTs())))
              : Objects.requireNonNullElse(change.shortValue(), Bytes.EMPTY);
      if (value == null || isFiltered(change)) {
        return null;
      }
      LazyValue oldValue =
          withOldValues
              ? oldValues.valueAt(key, oldValueTs(change), hints.find(key))
              : LazyValue.EMPTY;
      return PendingRow.of(header(change), LazyValue.of(value), oldValue);
    }
  }
}
