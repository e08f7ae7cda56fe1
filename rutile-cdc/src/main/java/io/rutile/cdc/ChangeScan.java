package io.rutile.cdc;

import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * What a snapshot has that a client does not know: every open lock, so that each later commit finds
 * its beginning, and all versions committed since a timestamp, those of one key in their order.
 * Used once, by one thread.
 */
final class ChangeScan {

  private final RegionSnapshot snapshot;
  private final RowMaker maker;
  private final OldValues old;
  private final long since;
  private final Predicate<Row> client;

  /**
   * @param client takes rows; says whether it wants more
   */
  ChangeScan(
      RegionSnapshot snapshot, RowMaker maker, OldValues old, long since, Predicate<Row> client) {
    this.snapshot = snapshot;
    this.maker = maker;
    this.old = old;
    this.since = since;
    this.client = client;
  }

  /** Returns false when the client wanted no more. */
  boolean run(byte[] start, byte[] end) {
    return locks(start, end) && versions(start, end);
  }

  private boolean locks(byte[] start, byte[] end) {
    try (EngineIterator locks =
        snapshot.iterator(Cf.LOCK, start, end, ReadOptions.DEFAULT.withFillCache(false))) {
      for (boolean valid = locks.seekToFirst(); valid; valid = locks.next()) {
        if (LockCodec.decode(locks.value()) instanceof Lock lock) {
          Row row = maker.prewrite(locks.key(), lock);
          if (row != null && !client.test(row)) {
            return false;
          }
        }
      }
      return true;
    }
  }

  private boolean versions(byte[] start, byte[] end) {
    try (EngineIterator records =
        snapshot.iterator(Cf.WRITE, start, end, ReadOptions.DEFAULT.withFillCache(false))) {
      boolean valid = records.seekToFirst();
      while (valid) {
        byte[] versioned = records.key();
        if (Long.compareUnsigned(KeyCodec.timestamp(versioned), since) <= 0) {
          valid = records.next();
          continue;
        }
        if (!versionsOf(KeyCodec.truncateTimestamp(versioned), records).stream().allMatch(client)) {
          return false;
        }
        valid = records.valid();
      }
      return true;
    }
  }

  /** The new versions of a key, the oldest first; leaves the cursor behind them. */
  private List<Row> versionsOf(byte[] key, EngineIterator records) {
    record Version(long commitTs, Write write) {}
    List<Version> versions = new ArrayList<>();
    while (records.valid() && KeyCodec.isVersionOf(records.key(), key)) {
      long commitTs = KeyCodec.timestamp(records.key());
      if (Long.compareUnsigned(commitTs, since) <= 0) {
        break;
      }
      Write write = WriteCodec.decode(records.value());
      if (write.type().changesValue()) {
        versions.add(new Version(commitTs, write));
      }
      records.next();
    }
    List<Row> rows = new ArrayList<>();
    for (Version version : versions.reversed()) {
      byte[] before = old.at(key, version.commitTs() - 1);
      Row row = maker.committed(key, version.commitTs(), version.write(), before);
      if (row != null) {
        rows.add(row);
      }
    }
    return rows;
  }
}
