package io.rutile.engine.deadrows;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DeadRanges;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.batch.WriteTracker;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the key ranges of a store in which every row is deleted (<em>dead</em> ranges), so that
 * scans can skip them.
 *
 * <p>A single scan cannot prove that a range is dead, because a Put may have been written there
 * since the scan's snapshot. So its report only starts a <em>watch</em> on the range, which each
 * later Put truncates. A second scan, whose snapshot includes every write that began before the
 * watch, <em>confirms</em> the remaining range: an older Put would be in that snapshot, and a newer
 * Put would have truncated the watch.
 *
 * <p>Writes are numbered for this purpose. A snapshot's <em>horizon</em> is the number up to which
 * all writes had finished when it was taken.
 *
 * <p>Thread-safe. Lookups, including those of writers, read an immutable list without a lock.
 */
public final class DeadRangeIndex implements WriteTracker {
  /** The first byte of a Put record. */
  private static final byte PUT = 'P';

  private static final int MAX_ENTRIES = Threshold.of(256);

  /** Ranges with a longer start or end key are ignored, which caps the index at half a megabyte. */
  private static final int MAX_KEY_BYTES = Threshold.of(1024);

  private static final class Entry {
    final DeadRanges.Range range;
    final boolean confirmed;

    /**
     * The minimum snapshot horizon that is needed to confirm this entry or, once it is confirmed,
     * to use it.
     */
    final long horizon;

    /**
     * The number of the latest write at the time of this entry's last use. Races only affect
     * eviction order.
     */
    long lastUsedWrite;

    Entry(DeadRanges.Range range, boolean confirmed, long horizon) {
      this.range = range;
      this.confirmed = confirmed;
      this.horizon = horizon;
      this.lastUsedWrite = horizon;
    }

    byte[] start() {
      return range.start();
    }

    byte[] end() {
      return range.end();
    }

    KeyRange dataKeyRange() {
      return new KeyRange(KeyCodec.dataKey(start()), KeyCodec.dataKey(end()));
    }

    Entry subRange(byte[] start, byte[] end) {
      return new Entry(new DeadRanges.Range(start, end, range.deletedTs()), confirmed, horizon);
    }
  }

  private final int minRows;
  private final TreeSet<Long> inFlight = new TreeSet<>();
  private volatile long lastWrite;
  private volatile long horizon;

  /** Sorted and disjoint. */
  private volatile List<Entry> entries = List.of();

  /**
   * @param minRows the minimum number of deleted rows in a range that scans report
   */
  public DeadRangeIndex(int minRows) {
    this.minRows = minRows;
  }

  /**
   * Deletions of write records are ignored. They cannot resurrect a row, because GC removes a row's
   * Delete record last.
   */
  @Override
  public Pending beginWrite(EncodedBatch batch) {
    if (!batch.touchesCf(Cf.WRITE)) {
      return Pending.NONE;
    }
    long write = nextWriteNumber();
    if (!entries.isEmpty()) {
      batch.forEachInPlace((cf, buffer, keyFrom, keyTo, valueFrom, valueTo) -> {
        if (cf == Cf.WRITE
            && keyFrom < keyTo
            && buffer[keyFrom] == KeyCodec.DATA_PREFIX
            && valueFrom < valueTo
            && buffer[valueFrom] == PUT) {
          onPut(Arrays.copyOfRange(buffer, keyFrom + 1, keyTo));
        }
      });
    }
    return succeeded -> endWrite(write);
  }

  @Override
  public Pending beginFileChange(Cf cf, KeyRange range) {
    if (cf != Cf.WRITE) {
      return Pending.NONE;
    }
    long write = nextWriteNumber();
    invalidate(range);
    return succeeded -> endWrite(write);
  }

  /**
   * Assigns the next write number. The write must then call {@link #onPut} or {@link #invalidate}
   * before it becomes visible.
   */
  private synchronized long nextWriteNumber() {
    long write = lastWrite + 1;
    lastWrite = write;
    inFlight.add(write);
    return write;
  }

  private synchronized void endWrite(long write) {
    inFlight.remove(write);
    horizon = inFlight.isEmpty() ? lastWrite : inFlight.first() - 1;
  }

  /** Truncates the range that contains this new Put, if any, to end before the Put's row. */
  private void onPut(byte[] versionKey) {
    if (find(versionKey) != null) {
      truncateRangeAt(versionKey);
    }
  }

  private synchronized void truncateRangeAt(byte[] versionKey) {
    Entry hit = find(versionKey);
    if (hit != null) {
      List<Entry> changed = new ArrayList<>(entries);
      changed.remove(hit);
      byte[] row =
          Arrays.copyOf(versionKey, Math.max(0, versionKey.length - KeyCodec.TIMESTAMP_LENGTH));
      addUnlessEmpty(changed, hit.subRange(hit.start(), row));
      publish(changed);
    }
  }

  /** Drops the entries that overlap a range of on-disk keys. */
  private synchronized void invalidate(KeyRange changed) {
    entries = entries.stream().filter(entry -> !entry.dataKeyRange().overlaps(changed)).toList();
  }

  /** The ranges for a snapshot that is taken after this call. */
  public DeadRanges forNextSnapshot() {
    long snapshotHorizon = horizon;
    return new DeadRanges() {
      @Override
      public @Nullable Range rangeContaining(byte[] key) {
        Entry entry = find(key);
        if (entry == null || !entry.confirmed || entry.horizon > snapshotHorizon) {
          return null;
        }
        entry.lastUsedWrite = lastWrite;
        return entry.range;
      }

      @Override
      public int minRows() {
        return minRows;
      }

      @Override
      public void report(Range range) {
        if (range.start().length <= MAX_KEY_BYTES && range.end().length <= MAX_KEY_BYTES) {
          onReport(range, snapshotHorizon);
        }
      }
    };
  }

  private synchronized void onReport(DeadRanges.Range dead, long snapshotHorizon) {
    List<Entry> changed = new ArrayList<>();
    Entry watch = new Entry(dead, false, lastWrite);
    Entry confirmed = new Entry(dead, true, lastWrite);
    byte[] uncoveredStart = dead.start();
    for (Entry entry : mergeAdjacent(snapshotHorizon)) {
      byte[] start = max(entry.start(), dead.start());
      byte[] end = min(entry.end(), dead.end());
      if (Bytes.compare(start, end) >= 0) {
        changed.add(entry);
        continue;
      }
      addUnlessEmpty(changed, watch.subRange(uncoveredStart, start));
      uncoveredStart = end;
      if (entry.confirmed || entry.horizon > snapshotHorizon) {
        changed.add(entry);
      } else {
        changed.add(confirmed.subRange(start, end));
      }
    }
    addUnlessEmpty(changed, watch.subRange(uncoveredStart, dead.end()));
    publish(changed);
  }

  /**
   * Joins adjacent confirmed ranges, but only those that the reporting snapshot could use. A joined
   * range gets the later of the two horizons, so joining a recently confirmed range would make a
   * long range unusable for concurrent scans just to add a few rows.
   */
  private List<Entry> mergeAdjacent(long snapshotHorizon) {
    List<Entry> merged = new ArrayList<>();
    for (Entry entry : entries) {
      Entry last = merged.isEmpty() ? null : merged.getLast();
      if (last != null
          && last.confirmed
          && entry.confirmed
          && Math.max(last.horizon, entry.horizon) <= snapshotHorizon
          && Bytes.compare(last.end(), entry.start()) == 0) {
        long deletedTs = Math.max(last.range.deletedTs(), entry.range.deletedTs());
        DeadRanges.Range joined = new DeadRanges.Range(last.start(), entry.end(), deletedTs);
        merged.set(
            merged.size() - 1, new Entry(joined, true, Math.max(last.horizon, entry.horizon)));
      } else {
        merged.add(entry);
      }
    }
    return merged;
  }

  private void publish(List<Entry> changed) {
    while (changed.size() > MAX_ENTRIES) {
      changed.remove(
          Collections.min(changed, Comparator.comparingLong(entry -> entry.lastUsedWrite)));
    }
    changed.sort(Comparator.comparing(Entry::start, Bytes.ORDER));
    entries = List.copyOf(changed);
  }

  private @Nullable Entry find(byte[] key) {
    List<Entry> sorted = entries;
    int low = 0;
    int high = sorted.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      Entry entry = sorted.get(middle);
      if (Bytes.compare(key, entry.start()) < 0) {
        high = middle;
      } else if (Bytes.compare(key, entry.end()) >= 0) {
        low = middle + 1;
      } else {
        return entry;
      }
    }
    return null;
  }

  private static void addUnlessEmpty(List<Entry> list, Entry entry) {
    if (Bytes.compare(entry.start(), entry.end()) < 0) {
      list.add(entry);
    }
  }

  private static byte[] max(byte[] a, byte[] b) {
    return Bytes.compare(a, b) < 0 ? b : a;
  }

  private static byte[] min(byte[] a, byte[] b) {
    return Bytes.compare(a, b) < 0 ? a : b;
  }
}
