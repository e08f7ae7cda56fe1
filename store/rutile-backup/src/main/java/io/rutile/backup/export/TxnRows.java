package io.rutile.backup.export;

import io.rutile.backup.limit.MemoryReservation;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Write;
import io.rutile.txn.scan.Change;
import io.rutile.txn.scan.DeltaScanner;
import java.util.ArrayList;
import java.util.List;

/**
 * The rows of a transactional backup: for each key the version that is visible at the backup ts, if
 * it was committed after the previous backup. Only an incremental backup contains deletes. The
 * caller has checked for locks.
 */
final class TxnRows implements Rows {
  private final DeltaScanner scanner;
  private final boolean incremental;
  private final MemoryReservation memory;

  /**
   * @param from the exclusive lower bound of commit timestamps; 0 for a full backup
   * @param to the backup ts
   */
  TxnRows(RegionSnapshot snapshot, KeyRange range, long from, long to, MemoryReservation memory) {
    this.memory = memory;
    this.scanner = DeltaScanner.latestVersions(snapshot, range.start(), range.end(), from, to);
    this.incremental = from != 0;
  }

  @Override
  public List<Row> next() {
    memory.close();
    List<Row> rows = new ArrayList<>(BATCH_ROWS);
    long bytes = 0;
    while (rows.size() < BATCH_ROWS
        && bytes < BATCH_BYTES
        && scanner.next() instanceof Change.Commit commit) {
      if (commit.isPut() || incremental) {
        Row row = row(commit);
        rows.add(row);
        bytes += commit.key().length + row.userValue().length;
      }
    }
    return rows;
  }

  private Row row(Change.Commit commit) {
    byte[] userKey = KeyCodec.decode(commit.key());
    int length = commit.hasLongValue() ? scanner.valueLength(commit) : 0;
    if (length >= BATCH_BYTES) {
      memory.replace(length);
    }
    byte[] value = scanner.value(commit);
    Row.Entry write =
        new Row.Entry(
            Cf.WRITE,
            KeyCodec.appendTimestamp(commit.key(), commit.commitTs()),
            withoutGcFence(commit));
    if (!commit.hasLongValue()) {
      return new Row(userKey, value, List.of(write));
    }
    byte[] valueKey = KeyCodec.appendTimestamp(commit.key(), commit.startTs());
    return new Row(userKey, value, List.of(new Row.Entry(Cf.DEFAULT, valueKey, value), write));
  }

  /** Drops the record's GC fence, which points to a newer version that is not in the backup. */
  private static byte[] withoutGcFence(Change.Commit commit) {
    Write write = commit.write();
    Long fence = write.gcFence();
    if (fence == null || fence == 0) {
      return commit.record();
    }
    return new Write(
            write.type(),
            write.startTs(),
            write.shortValue(),
            false,
            null,
            LastChange.UNKNOWN,
            write.txnSource())
        .encode();
  }

  @Override
  public void close() {
    scanner.close();
  }
}
