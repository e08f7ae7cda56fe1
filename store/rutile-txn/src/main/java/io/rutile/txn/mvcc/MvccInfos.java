package io.rutile.txn.mvcc;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.proto.kvrpcpb.MvccLock;
import io.rutile.proto.kvrpcpb.MvccValue;
import io.rutile.proto.kvrpcpb.MvccWrite;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteRef;
import io.rutile.txn.record.WriteType;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Collects all MVCC records of a key except shared locks, for debugging. */
public final class MvccInfos {
  /** The heap overhead of one listed record. */
  private static final int RECORD_BYTES = 160;

  private MvccInfos() {}

  /** Lists all versions of a key, reserving memory for each. */
  public static MvccInfo of(
      RegionSnapshot snapshot, byte[] encodedKey, ReadStatistics statistics, MemoryAccount memory) {
    try (MvccReader reader = new MvccReader(snapshot, statistics)) {
      return of(snapshot, encodedKey, reader.loadLock(encodedKey), statistics, memory);
    }
  }

  /**
   * Visits, in order, each key in an engine's [start, end) that has any MVCC record. Keys have no
   * timestamp, and in-memory locks are not included.
   *
   * @param memory the account in which memory is reserved for each key in turn; the visitor
   *     releases it
   * @param visitor returns whether to continue
   */
  public static void scan(
      EngineReader engine,
      byte[] start,
      byte[] end,
      MemoryAccount memory,
      BiPredicate<byte[], MvccInfo> visitor) {
    byte[] key = nextKey(engine, start, end);
    while (key != null) {
      byte[] lock = engine.get(Cf.LOCK, key);
      LockRecord record = lock == null ? null : LockCodec.decode(lock);
      if (!visitor.test(key, of(engine, key, record, new ReadStatistics(), memory))) {
        return;
      }
      key = nextKey(engine, Bytes.next(KeyCodec.appendTimestamp(key, 0)), end);
    }
  }

  private static byte @Nullable [] nextKey(EngineReader engine, byte[] start, byte[] end) {
    byte @Nullable [] first = null;
    for (Cf cf : Cf.data()) {
      try (EngineIterator it = engine.iterator(cf, start, end, ReadOptions.DEFAULT)) {
        if (it.seekToFirst()) {
          byte[] key = cf == Cf.LOCK ? it.key() : KeyCodec.truncateTimestamp(it.key());
          if (first == null || Bytes.compare(key, first) < 0) {
            first = key;
          }
        }
      }
    }
    return first;
  }

  private static MvccInfo of(
      EngineReader snapshot,
      byte[] encodedKey,
      @Nullable LockRecord record,
      ReadStatistics statistics,
      MemoryAccount memory) {
    MvccInfo.Builder info = MvccInfo.newBuilder();
    if (record instanceof Lock lock) {
      info.setLock(lock(lock));
    }
    byte[] lower = KeyCodec.appendTimestamp(encodedKey, TimeStamp.MAX);
    byte[] upper = Bytes.next(KeyCodec.appendTimestamp(encodedKey, 0));
    try (EngineIterator writes = snapshot.iterator(Cf.WRITE, lower, upper, ReadOptions.DEFAULT)) {
      for (boolean valid = writes.seek(lower); valid; valid = writes.next()) {
        byte[] value = writes.value();
        memory.reserve(RECORD_BYTES + (long) value.length);
        info.addWrites(write(WriteCodec.decode(value), KeyCodec.timestamp(writes.key())));
        statistics.write().next++;
      }
    }
    try (EngineIterator values = snapshot.iterator(Cf.DEFAULT, lower, upper, ReadOptions.DEFAULT)) {
      for (boolean valid = values.seek(lower); valid; valid = values.next()) {
        byte[] value = values.value();
        memory.reserve(RECORD_BYTES + (long) value.length);
        info.addValues(
            MvccValue.newBuilder()
                .setStartTs(KeyCodec.timestamp(values.key()))
                .setValue(unsafeWrap(value)));
        statistics.data().next++;
      }
    }
    return info.build();
  }

  /** The first encoded key with the transaction's write record, or null. Scans the whole region. */
  public static byte @Nullable [] findKey(
      RegionSnapshot snapshot, long startTs, ReadStatistics statistics) {
    WriteRef write = new WriteRef();
    try (EngineIterator writes =
        snapshot.iterator(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT)) {
      for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
        statistics.write().next++;
        if (write.parse(writes.value()).startTs() == startTs) {
          return KeyCodec.truncateTimestamp(writes.key());
        }
      }
    }
    return null;
  }

  private static MvccLock lock(Lock lock) {
    MvccLock.Builder out =
        MvccLock.newBuilder()
            .setType(LockInfos.op(lock.type()))
            .setStartTs(lock.startTs())
            .setPrimary(unsafeWrap(lock.primary()))
            .setTtl(lock.ttl())
            .setForUpdateTs(lock.forUpdateTs())
            .setTxnSize(lock.txnSize())
            .setUseAsyncCommit(lock.useAsyncCommit())
            .setLastChangeTs(lock.lastChange().timestampPart())
            .setVersionsToLastChange(lock.lastChange().versionsPart());
    byte[] shortValue = lock.shortValue();
    if (shortValue != null) {
      out.setShortValue(unsafeWrap(shortValue));
    }
    lock.secondaries().forEach(key -> out.addSecondaries(unsafeWrap(key)));
    for (long timestamp : lock.rollbackTs()) {
      out.addRollbackTs(timestamp);
    }
    return out.build();
  }

  private static MvccWrite write(Write write, long commitTs) {
    MvccWrite.Builder out =
        MvccWrite.newBuilder()
            .setType(op(write.type()))
            .setStartTs(write.startTs())
            .setCommitTs(commitTs)
            .setHasOverlappedRollback(write.hasOverlappedRollback())
            .setLastChangeTs(write.lastChange().timestampPart())
            .setVersionsToLastChange(write.lastChange().versionsPart());
    byte[] shortValue = write.shortValue();
    if (shortValue != null) {
      out.setShortValue(unsafeWrap(shortValue));
    }
    Long fence = write.gcFence();
    if (fence != null) {
      out.setHasGcFence(true).setGcFence(fence);
    }
    return out.build();
  }

  private static Op op(WriteType type) {
    return switch (type) {
      case PUT -> Op.Put;
      case DELETE -> Op.Del;
      case LOCK -> Op.Lock;
      case ROLLBACK -> Op.Rollback;
    };
  }
}
