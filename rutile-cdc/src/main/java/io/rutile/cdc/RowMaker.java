package io.rutile.cdc;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes rows of a feed out of what transactions wrote. Left out are locks that change nothing, what
 * the client has no interest in, and records that were only written anew. Owned by one thread at a
 * time.
 */
final class RowMaker implements RowSource {
  /** Written by a restore, or by a change of a table's columns that feeds do not carry. */
  private static final long NEVER_SENT = 0x1FF00;

  /** Written by feeds themselves. */
  private static final long BY_FEEDS = 0xFF;

  private final OldValues old;
  private final byte[] start;
  private final byte[] end;
  private final boolean filterLoop;

  /**
   * @param start encoded; only keys from it up to {@code end} are sent
   * @param filterLoop whether changes that feeds made are left out
   */
  RowMaker(OldValues old, byte[] start, byte[] end, boolean filterLoop) {
    this.old = old;
    this.start = start;
    this.end = end;
    this.filterLoop = filterLoop;
  }

  @Override
  public boolean scan(RegionSnapshot snapshot, long since, Predicate<Row> client) {
    return new ChangeScan(snapshot, this, old, since, client).run(start, end);
  }

  @Override
  public long resolved(long committed) {
    return committed;
  }

  @Override
  public void rest() {
    old.close();
  }

  private boolean wants(byte[] encodedKey, long txnSource) {
    return Bytes.inRange(encodedKey, start, end)
        && (txnSource & NEVER_SENT) == 0
        && !(filterLoop && (txnSource & BY_FEEDS) != 0);
  }

  @Override
  public void rows(AppliedBatch batch, Predicate<Row> client) {
    KnownBefore before = new KnownBefore(batch.before());
    Map<ByteString, byte[]> values = new HashMap<>();
    for (Modify modify : batch.modifies()) {
      if (modify instanceof Modify.Put put && put.cf() == Cf.DEFAULT) {
        values.put(unsafeWrap(put.key()), put.value());
      }
    }
    for (Modify modify : batch.modifies()) {
      if (!(modify instanceof Modify.Put put)) {
        continue;
      }
      Row row =
          switch (put.cf()) {
            case LOCK ->
                LockCodec.decode(put.value()) instanceof Lock lock
                    ? prewrite(put.key(), lock, values, before)
                    : null;
            case WRITE -> written(put, batch.onePc(), values, before);
            case DEFAULT, RAFT -> null;
          };
      if (row != null && !client.test(row)) {
        return;
      }
    }
  }

  /** The row of a lock that a scan found; null when it will change no value. */
  @Nullable Row prewrite(byte[] encodedKey, Lock lock) {
    return prewrite(encodedKey, lock, Map.of(), new KnownBefore(List.of()));
  }

  private @Nullable Row prewrite(
      byte[] encodedKey, Lock lock, Map<ByteString, byte[]> values, KnownBefore before) {
    boolean put = lock.type() == LockType.PUT;
    if ((!put && lock.type() != LockType.DELETE) || !wants(encodedKey, lock.txnSource())) {
      return null;
    }
    long seen =
        Long.compareUnsigned(lock.forUpdateTs(), lock.startTs()) > 0
            ? lock.forUpdateTs()
            : lock.startTs();
    Row.Builder row = row(LogType.PREWRITE, encodedKey, lock.startTs(), put, lock.txnSource());
    if (put) {
      row.setValue(unsafeWrap(value(encodedKey, lock.shortValue(), lock.startTs(), values)));
    }
    return row.setOldValue(unsafeWrap(old.at(encodedKey, seen, before.of(encodedKey)))).build();
  }

  private byte[] value(
      byte[] encodedKey,
      byte @Nullable [] shortValue,
      long startTs,
      Map<ByteString, byte[]> values) {
    if (shortValue != null) {
      return shortValue;
    }
    byte[] here = values.get(unsafeWrap(KeyCodec.appendTimestamp(encodedKey, startTs)));
    return here == null ? old.longValue(encodedKey, startTs) : here;
  }

  private @Nullable Row written(
      Modify.Put put, boolean onePc, Map<ByteString, byte[]> values, KnownBefore before) {
    byte[] encodedKey = KeyCodec.truncateTimestamp(put.key());
    long commitTs = KeyCodec.timestamp(put.key());
    Write write = WriteCodec.decode(put.value());
    if (write.gcFence() != null || !wants(encodedKey, write.txnSource())) {
      return null; // with a fence it was there before
    }
    return switch (write.type()) {
      case ROLLBACK ->
          Row.newBuilder()
              .setType(LogType.ROLLBACK)
              .setStartTs(write.startTs())
              .setKey(unsafeWrap(KeyCodec.decode(encodedKey)))
              .build();
      case LOCK -> null;
      case PUT, DELETE -> {
        if (onePc) {
          byte[] value =
              write.type() == WriteType.DELETE
                  ? Bytes.EMPTY
                  : value(encodedKey, write.shortValue(), write.startTs(), values);
          byte[] replaced = old.at(encodedKey, commitTs - 1, before.of(encodedKey));
          yield committed(encodedKey, commitTs, write, value, replaced);
        }
        Row.Builder row =
            row(
                    LogType.COMMIT,
                    encodedKey,
                    write.startTs(),
                    write.type() == WriteType.PUT,
                    write.txnSource())
                .setCommitTs(commitTs);
        byte[] known = write.shortValue();
        yield known == null ? row.build() : row.setValue(unsafeWrap(known)).build();
      }
    };
  }

  /** The row of a version that the scan found; null when the client does not want it. */
  @Nullable Row committed(byte[] encodedKey, long commitTs, Write write, byte[] before) {
    if (!wants(encodedKey, write.txnSource())) {
      return null;
    }
    byte[] value = write.type() == WriteType.DELETE ? Bytes.EMPTY : old.value(encodedKey, write);
    return committed(encodedKey, commitTs, write, value, before);
  }

  private static Row committed(
      byte[] encodedKey, long commitTs, Write write, byte[] value, byte[] before) {
    boolean put = write.type() == WriteType.PUT;
    return row(LogType.COMMITTED, encodedKey, write.startTs(), put, write.txnSource())
        .setCommitTs(commitTs)
        .setValue(unsafeWrap(value))
        .setOldValue(unsafeWrap(before))
        .build();
  }

  private static Row.Builder row(
      LogType type, byte[] encodedKey, long startTs, boolean put, long txnSource) {
    return Row.newBuilder()
        .setType(type)
        .setStartTs(startTs)
        .setKey(unsafeWrap(KeyCodec.decode(encodedKey)))
        .setOpType(put ? Row.OpType.PUT : Row.OpType.DELETE)
        .setTxnSource(txnSource);
  }
}
