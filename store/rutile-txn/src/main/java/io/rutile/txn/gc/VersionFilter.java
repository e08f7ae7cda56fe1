package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.EngineReader;
import io.rutile.txn.record.WriteRef;
import io.rutile.txn.record.WriteType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The GC compaction filter: drops versions that no reader at or above the safe point can see. It
 * needs no replicated writes. Each replica runs it independently, so replicas may differ in
 * invisible versions at or below the safe point.
 *
 * <p>This is correct even though a compaction sees only some versions of a row (a user key). The
 * filter drops Lock and Rollback records at or below the safe point, which never hide a version. It
 * also drops a Put or Delete if it has seen a newer Put or Delete at or below the safe point. That
 * newer version stays, and hides the dropped version from every such reader, whatever other files
 * contain.
 *
 * <p>A compaction also sees records that are already deleted: RocksDB applies range tombstones
 * after the filter, and a point tombstone may be in another file. A restore can write older
 * versions below such a record, so a record counts as hiding older versions only once {@link
 * LiveRecords} has confirmed that it is live. That extra read is needed only for rows with garbage.
 *
 * <p>Two kinds of garbage are kept, and their rows are reported to {@link ReportedRows}. The first
 * is a Delete that is the newest version at or below the safe point, since it may hide versions in
 * other files. The second is a Put whose value is in the default CF, since it is the only reference
 * to that value. A compaction cannot drop both atomically, so dropping the record would leak the
 * value if the value's deletion failed or the process died first. The GC worker deletes the record
 * and the value in one batch instead.
 *
 * <p>Thread-safe. The engine's background threads call {@link #begin}, and each run is owned by one
 * thread. These threads read the engine, but never wait for the GC worker.
 */
public final class VersionFilter implements CompactionFilter {
  /** The number of records after which a compaction closes its iterator, which pins memtables. */
  private static final int RECORDS_PER_ITERATOR = Threshold.of(1 << 18);

  /** The maximum number of rows per report. */
  private static final int MAX_ROWS_PER_REPORT = Threshold.of(512);

  /**
   * The length of a memcomparable group: eight bytes and a marker. After the data prefix, an
   * encoded key consists of such groups.
   */
  private static final int GROUP_BYTES = 9;

  /** Receives the rows whose garbage a compaction cannot drop completely. Must not block. */
  @FunctionalInterface
  interface RemainingGarbageListener {
    /**
     * @param rows one or more on-disk keys without timestamps, in ascending order
     */
    void report(List<byte[]> rows, SafePoints activeSafePoints);
  }

  private volatile boolean active;
  private volatile @Nullable EngineReader engine;
  private volatile @Nullable SafePoints safePoints;
  private volatile RemainingGarbageListener listener = (rows, activeSafePoints) -> {};
  private volatile @Nullable GcMetrics metrics;

  /** Attaches the engine. Rows with garbage that a compaction cannot drop go to {@code sink}. */
  void bind(EngineReader reader, RemainingGarbageListener sink, GcMetrics gcMetrics) {
    engine = reader;
    listener = sink;
    metrics = gcMetrics;
  }

  /** Sets the safe points for compactions that start from now on. */
  void setSafePoints(SafePoints newest) {
    safePoints = newest;
  }

  void setEnabled(boolean enabled) {
    active = enabled;
  }

  @Override
  public @Nullable Run begin() {
    SafePoints activeSafePoints = safePoints;
    GcMetrics gcMetrics = metrics;
    EngineReader reader = engine;
    if (!active
        || reader == null
        || gcMetrics == null
        || activeSafePoints == null
        || activeSafePoints.isNone()) {
      return null;
    }
    gcMetrics.filterRuns.increment();
    return new FilterRun(activeSafePoints, gcMetrics, new LiveRecords(reader));
  }

  /** Whether a write CF key has the form of an MVCC version, rather than of a RawKV key. */
  public static boolean isVersion(byte[] key, int rowLength) {
    return rowLength > GROUP_BYTES
        && (rowLength - 1) % GROUP_BYTES == 0
        && key[0] == KeyCodec.DATA_PREFIX;
  }

  /**
   * Whether a record at or below the safe point is garbage that only the GC worker can remove, so
   * that a compaction must keep it.
   *
   * @param newest whether no newer Put or Delete of its row is at or below the safe point
   */
  static boolean needsWorker(WriteRef write, boolean newest) {
    return newest ? write.type() == WriteType.DELETE : hasLongValue(write);
  }

  /** Whether the record refers to a value in the default CF. */
  public static boolean hasLongValue(WriteRef write) {
    return write.type() == WriteType.PUT && !write.hasShortValue();
  }

  private final class FilterRun implements Run {
    private final SafePoints activeSafePoints;
    private final GcMetrics gcMetrics;
    private final WriteRef write = new WriteRef();
    private byte @Nullable [] row;
    private long safePoint;
    private long lastTimestamp;
    private final LiveRecords live;
    private long recordCount;
    private byte[] currentKey = Bytes.EMPTY;

    /** The row's newest Put or Delete at or below the safe point, unless known to be deleted. */
    private byte @Nullable [] newestKey;

    private byte[] newestValue = Bytes.EMPTY;

    /** Whether the record at {@code newestKey} is confirmed live, and so hides older versions. */
    private boolean hidden;

    private long dropped;
    private long droppedLocks;
    private boolean reported;
    private List<byte[]> rows = new ArrayList<>();

    FilterRun(SafePoints activeSafePoints, GcMetrics gcMetrics, LiveRecords live) {
      this.live = live;
      this.activeSafePoints = activeSafePoints;
      this.gcMetrics = gcMetrics;
    }

    @Override
    public boolean needsValue(byte[] key) {
      if (++recordCount % RECORDS_PER_ITERATOR == 0) {
        live.close();
      }
      currentKey = key;
      int length = key.length - KeyCodec.TIMESTAMP_LENGTH;
      if (!isVersion(key, length)) {
        return false;
      }
      long timestamp = KeyCodec.timestamp(key);
      byte[] previousRow = row;
      if (previousRow == null
          || !Arrays.equals(previousRow, 0, previousRow.length, key, 0, length)) {
        byte[] next = Arrays.copyOf(key, length);
        row = next;
        safePoint = activeSafePoints.forRow(next);
        newestKey = null;
        hidden = false;
        reported = false;
      } else if (timestamp == lastTimestamp) {
        return false; // An older copy of the same record, which the engine keeps for a snapshot.
      }
      lastTimestamp = timestamp;
      return safePoint != TimeStamp.ZERO && Long.compareUnsigned(timestamp, safePoint) <= 0;
    }

    @Override
    public boolean shouldDrop(byte[] value) {
      WriteType type = write.parse(value).type();
      byte[] key = row;
      if (key == null) {
        return false;
      }
      if (!type.changesValue()) {
        droppedLocks++;
        return true;
      }
      hidden = hidden || (newestKey != null && live.contains(newestKey, newestValue));
      boolean isNewest = !hidden;
      if (isNewest) {
        newestKey = currentKey;
        newestValue = value;
      }
      if (needsWorker(write, isNewest)) {
        report(key);
        return false;
      }
      dropped += isNewest ? 0 : 1;
      return !isNewest;
    }

    private void report(byte[] key) {
      if (!reported) {
        reported = true;
        rows.add(key);
        if (rows.size() >= MAX_ROWS_PER_REPORT) {
          flushRows();
        }
      }
    }

    private void flushRows() {
      List<byte[]> batch = rows;
      rows = new ArrayList<>();
      listener.report(batch, activeSafePoints);
    }

    @Override
    public void end() {
      live.close();
      if (!rows.isEmpty()) {
        flushRows();
      }
      gcMetrics.filtered.add(dropped + droppedLocks);
      gcMetrics.filteredLocks.add(droppedLocks);
    }
  }
}
