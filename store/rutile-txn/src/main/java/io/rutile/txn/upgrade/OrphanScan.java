package io.rutile.txn.upgrade;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.RutileException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Modify;
import io.rutile.txn.gc.LocalRemover;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.WriteRef;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds orphan values, one batch at a time: values in the default CF that no lock and no write
 * record refers to.
 *
 * <p>Every transaction, including a pipelined one, writes a value in the same batch as its lock or
 * write record, and a commit replaces the lock with the record atomically. So a value that has
 * neither in one engine snapshot cannot be read, and if it is below the safe point, its transaction
 * can no longer commit. The rule needs no region boundaries or leadership, so splits, merges and
 * followers do not matter. Consistency checks ignore unreferenced values below the safe point. Bulk
 * loads are an exception, since they write values separately; {@link OrphanSweep} handles them.
 *
 * <p>Raw keys share the default CF. API V2 marks them by a prefix, and V1TTL has no transactions.
 * API V1 does not mark them, so an entry counts as a transactional value only if it matches in
 * every respect: a memcomparable key, followed by an inverted timestamp that PD can have issued,
 * and a value too long to be inlined. A key whose lock or write records cannot be decoded is
 * skipped.
 *
 * <p>Used once, by one thread.
 */
final class OrphanScan {
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);
  private static final byte[] DATA_END = {KeyCodec.DATA_END};
  private static final byte RAW_MODE = 'r';
  private static final long MAX_BATCH_VALUES = 4096;
  private static final long MAX_BATCH_READ_BYTES = 4 << 20;

  /** The oldest plausible timestamp: no cluster is older than TiKV itself. */
  static final long OLDEST_TIMESTAMP =
      TimeStamp.compose(Instant.parse("2015-01-01T00:00:00Z").toEpochMilli(), 0);

  /**
   * The result of one batch.
   *
   * @param modifies the deletions of the orphans
   * @param next the on-disk key at which the next batch starts, or null at the end of the store
   */
  record Batch(List<Modify> modifies, long orphanBytes, long readBytes, byte @Nullable [] next)
      implements LocalRemover.Removal {
    /** Size of the deletions themselves. */
    long writtenBytes() {
      return modifies.stream().mapToLong(modify -> ((Modify.Delete) modify).key().length).sum();
    }
  }

  private final EngineReader snapshot;
  private final APIVersion api;
  private final ToLongFunction<byte[]> safePointOfRow;
  private final WriteRef write = new WriteRef();
  private final List<Modify> deletions = new ArrayList<>();
  private long orphanBytes;

  /** The current row's values for which no reference has been found yet: size by start_ts. */
  private final TreeMap<Long, Integer> candidates = new TreeMap<>();

  private byte[] row = Bytes.EMPTY;

  OrphanScan(EngineReader snapshot, APIVersion api, ToLongFunction<byte[]> safePointOfRow) {
    this.snapshot = snapshot;
    this.api = api;
    this.safePointOfRow = safePointOfRow;
  }

  Batch scanFrom(byte[] start) {
    long count = 0;
    long readBytes = 0;
    byte[] next = null;
    try (EngineIterator values = snapshot.iterator(Cf.DEFAULT, start, DATA_END, SCAN);
        EngineIterator writes = snapshot.iterator(Cf.WRITE, Bytes.EMPTY, DATA_END, SCAN)) {
      for (boolean valid = values.seek(start); valid; valid = values.next()) {
        byte[] key = values.key();
        if (count++ == MAX_BATCH_VALUES || readBytes >= MAX_BATCH_READ_BYTES) {
          next = key;
          break;
        }
        int size = values.value().length;
        readBytes += key.length + size;
        if (size > Lock.MAX_SHORT_VALUE_BYTES && isOldVersion(key)) {
          if (!KeyCodec.isVersionOf(key, row)) {
            finishRow(writes);
            row = KeyCodec.truncateTimestamp(key);
          }
          candidates.put(KeyCodec.timestamp(key), key.length + size);
        }
      }
      finishRow(writes);
    }
    return new Batch(deletions, orphanBytes, readBytes, next);
  }

  private boolean isOldVersion(byte[] key) {
    if (!VersionFilter.isVersion(key, key.length - KeyCodec.TIMESTAMP_LENGTH)
        || api == APIVersion.V1TTL
        || (api == APIVersion.V2 && key[1] == RAW_MODE)) {
      return false;
    }
    byte[] dataKey = KeyCodec.truncateTimestamp(key);
    byte[] encoded = KeyCodec.originKey(dataKey);
    long startTs = KeyCodec.timestamp(key);
    return startTs >= OLDEST_TIMESTAMP
        && Long.compareUnsigned(startTs, safePointOfRow.applyAsLong(dataKey)) < 0
        && Arrays.equals(KeyCodec.encode(KeyCodec.decodeBound(encoded)), encoded);
  }

  private void finishRow(EngineIterator writes) {
    try {
      removeReferenced(writes);
    } catch (EngineException e) {
      throw e;
    } catch (RutileException decodeError) {
      candidates.clear();
    }
    candidates.forEach((startTs, size) -> {
      deletions.add(new Modify.Delete(Cf.DEFAULT, KeyCodec.appendTimestamp(row, startTs)));
      orphanBytes += size;
    });
    candidates.clear();
  }

  private void removeReferenced(EngineIterator writes) {
    if (candidates.isEmpty()) {
      return;
    }
    for (boolean valid = writes.seek(row); valid; valid = writes.next()) {
      if (!KeyCodec.isVersionOf(writes.key(), row)) {
        if (Bytes.startsWith(writes.key(), row)) {
          continue; // A raw key in the write CF, between the versions.
        }
        break;
      }
      if (VersionFilter.hasLongValue(write.parse(writes.value()))) {
        candidates.remove(write.startTs());
      }
      if (candidates.isEmpty()) {
        return;
      }
    }
    byte[] lock = snapshot.get(Cf.LOCK, row);
    if (lock != null && LockCodec.decode(lock) instanceof Lock lockRecord) {
      candidates.remove(lockRecord.startTs());
    }
  }
}
