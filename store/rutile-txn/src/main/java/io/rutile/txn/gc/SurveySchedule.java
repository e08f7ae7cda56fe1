package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.txn.gc.LocalRegions.LocalRegion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides which regions {@link LocalCollection} scans in a round.
 *
 * <p>A region is skipped while there is certainly nothing to do: nothing was written to it since
 * its last scan, and the safe point has not reached the timestamp that this scan predicted.
 *
 * <p>A survey of a changed region is due at once if it costs at most {@value #RECORDS_PER_ENTRY}
 * records per applied entry. A single entry can delete thousands of rows, though, so the other
 * changed regions are surveyed too, least recent first, within {@value #RECORDS_PER_ROUND} records
 * per round on average. After a restart, it is unknown which entries were writes. A large region
 * then does not count as changed if it applied only a few entries and the engine's estimate of its
 * size is the same.
 *
 * <p>Regions with the most expected garbage come first. Results are kept across restarts.
 *
 * <p>Owned by: the GC worker.
 */
final class SurveySchedule {
  private static final int RECORDS_PER_ENTRY = 20;
  private static final long VERSION_BYTES = 64;
  private static final long RECORDS_PER_ROUND = 200_000;

  /** Elections and log truncation alone may account for this many entries. */
  private static final int IDLE_ENTRIES = 16;

  /** The fixed cost of a survey, expressed in records. */
  private static final long SURVEY_OVERHEAD = 100;

  /**
   * The result of a region's last scan.
   *
   * @param surveyed whether it was a survey rather than a sweep
   * @param index data index at which it was accurate, -1 for none
   * @param dueAt the lowest safe point at which there may be work without further writes
   * @param estimate the engine's estimate of the region's write records at that time
   */
  record Mark(
      boolean surveyed, long safePoint, long index, long records, long dueAt, long estimate) {}

  record Declined(long firstNanos, long lastNanos) {}

  /** The GC state of one region. */
  static final class History {
    private LocalRegion region;

    /**
     * The result of the last scan, or null if the region must be scanned regardless of the safe
     * point.
     */
    @Nullable Mark mark;

    /** Whether rows that a compaction reported here are still uncollected. */
    boolean missedRows;

    /** When a compaction of the region was first and last declined; null if none is outstanding. */
    @Nullable Declined declined;

    /** Values that GC deleted since the default CF was last compacted here. */
    long deletedValues;

    /**
     * The number of values still in use and the mean size of an obsolete value, from the last
     * survey.
     */
    long liveValues;

    long meanValueBytes;

    private History(LocalRegion region) {
      this.region = region;
    }

    LocalRegion region() {
      return region;
    }

    /**
     * Estimates the garbage in bytes: the values that await a compaction, plus one version per
     * applied entry.
     */
    long expectedGarbage() {
      long entries = region.dataIndex() - (mark == null ? 0 : mark.index());
      return deletedValues * meanValueBytes + entries * Math.max(meanValueBytes, VERSION_BYTES);
    }

    /** Whether enough values were deleted to compact the default CF. */
    boolean hasSpaceToReclaim(GcSettings.CompactAt thresholds) {
      return thresholds.isReached(
          deletedValues, deletedValues + liveValues, deletedValues * meanValueBytes);
    }
  }

  private Map<Long, History> byId = new HashMap<>();
  private TreeMap<byte[], History> byStart = new TreeMap<>(Bytes.ORDER);
  private long credit;
  private final KvEngine engine;
  private final SavedSurveys saved;

  /** Saved results whose regions have not been seen since the start; null until they are loaded. */
  private @Nullable Map<Long, Mark> restored;

  SurveySchedule(KvEngine engine) {
    this.engine = engine;
    this.saved = new SavedSurveys(engine);
  }

  /** The engine's estimate of the region's write records. */
  long estimate(LocalRegion region) {
    return engine.approximateKeys(
        Cf.WRITE, KeyCodec.dataKey(region.start()), KeyCodec.dataEndKey(region.end()));
  }

  /** Records the result of a finished scan. */
  void onScanned(History history, Mark mark) {
    history.mark = mark;
    history.missedRows = false;
    if (mark.surveyed()) {
      saved.save(history.region.id(), mark);
    }
  }

  /** Picks up splits, merges and moves; called before each round. */
  void update(List<LocalRegion> regions, List<KeyRange> missed) {
    if (!tryRefresh(regions)) {
      rebuild(regions);
    }
    missed.forEach(this::onMissed);
  }

  /**
   * Updates the data indexes in place, to reduce allocation. Returns false if a region's range has
   * changed, or a region was added or removed.
   */
  private boolean tryRefresh(List<LocalRegion> regions) {
    for (LocalRegion region : regions) {
      History history = byId.get(region.id());
      if (history == null
          || !Arrays.equals(history.region.start(), region.start())
          || !Arrays.equals(history.region.end(), region.end())) {
        return false;
      }
      if (history.region.dataIndex() != region.dataIndex()) {
        history.region = region;
      }
    }
    return regions.size() == byId.size();
  }

  private void rebuild(List<LocalRegion> regions) {
    Map<Long, Mark> unseen = restored == null ? saved.load() : restored;
    restored = unseen;
    Map<Long, History> known = byId;
    byId = new HashMap<>();
    byStart = new TreeMap<>(Bytes.ORDER);
    for (LocalRegion region : regions) {
      History history = known.remove(region.id());
      if (history == null) {
        history = new History(region);
        Mark before = unseen.remove(region.id());
        history.mark = before == null ? null : afterRestart(region, before);
      }
      history.region = region;
      byId.put(region.id(), history);
      byStart.put(KeyCodec.dataKey(region.start()), history);
    }
    known.keySet().forEach(saved::forget);
  }

  private void onMissed(KeyRange rows) {
    byte[] first = Objects.requireNonNullElse(byStart.floorKey(rows.start()), rows.start());
    for (History history : byStart.subMap(first, rows.end()).values()) {
      if (Bytes.compare(rows.start(), KeyCodec.dataEndKey(history.region.end())) < 0) {
        history.missedRows = true;
        history.mark = null;
      }
    }
  }

  /** The regions' first keys as on disk. Later updates do not change the result. */
  NavigableSet<byte[]> regionStarts() {
    return byStart.navigableKeySet();
  }

  /**
   * Records that GC deleted the value under this on-disk key. Only a compaction will free its
   * space.
   */
  void onValueDeleted(byte[] key) {
    Map.Entry<byte[], History> region = byStart.floorEntry(key);
    if (region != null) {
      region.getValue().deletedValues++;
    }
  }

  /** The regions to scan in this round. */
  List<History> due(SafePoints safePoints, GcSettings settings) {
    boolean survey = settings.compactionFilter();
    List<History> due = new ArrayList<>();
    List<Map.Entry<Mark, History>> changed = new ArrayList<>();
    for (History history : byStart.values()) {
      LocalRegion region = history.region;
      long safePoint = safePoints.within(region.start(), region.end());
      Mark mark = history.mark;
      if (safePoint == TimeStamp.ZERO) {
        continue;
      }
      if (mark == null
          || mark.surveyed() != survey
          || (survey && history.hasSpaceToReclaim(settings.compactAt()))) {
        due.add(history);
      } else if (Long.compareUnsigned(safePoint, mark.safePoint()) > 0) {
        long entries = region.dataIndex() - mark.index();
        if (Long.compareUnsigned(safePoint, mark.dueAt()) >= 0
            || (entries != 0 && (!survey || entries * RECORDS_PER_ENTRY >= mark.records()))) {
          due.add(history);
        } else if (entries != 0) {
          changed.add(Map.entry(mark, history));
        }
      }
    }
    due.sort(Comparator.comparingLong(History::expectedGarbage).reversed());
    addWithinBudget(changed, due);
    return due;
  }

  private Mark afterRestart(LocalRegion region, Mark mark) {
    long entries = region.dataIndex() - mark.index();
    boolean unchanged =
        entries > 0
            && entries <= IDLE_ENTRIES
            && Math.abs(estimate(region) - mark.estimate()) < mark.estimate() / 100;
    return unchanged
        ? new Mark(
            mark.surveyed(),
            mark.safePoint(),
            region.dataIndex(),
            mark.records(),
            mark.dueAt(),
            mark.estimate())
        : mark;
  }

  private void addWithinBudget(List<Map.Entry<Mark, History>> changed, List<History> due) {
    credit = Math.min(credit + RECORDS_PER_ROUND, RECORDS_PER_ROUND);
    changed.sort(Comparator.comparingLong(entry -> entry.getKey().safePoint()));
    for (Map.Entry<Mark, History> entry : changed) {
      if (credit <= 0) {
        return;
      }
      credit -= entry.getKey().records() + SURVEY_OVERHEAD;
      due.add(entry.getValue());
    }
  }
}
