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
 * Decides which regions {@link LocalGc} scans in a GC round. A scan is either a survey, which only
 * counts garbage ({@link VersionSurvey}), or a sweep, which deletes it ({@link VersionSweep}).
 *
 * <p>A region is skipped if it cannot need any work: it has not been written since its last scan,
 * and the safe point has not reached the timestamp at which that scan predicted new work.
 *
 * <p>A region that has been written is surveyed at once if the survey would read at most {@value
 * #RECORDS_PER_ENTRY} records per Raft entry applied since the last scan. A single entry can delete
 * thousands of rows, though, so the other written regions are surveyed too, least recently scanned
 * first, within an average budget of {@value #RECORDS_PER_ROUND} records per round. After a
 * restart, it is unknown which entries were writes. A large region is then treated as unwritten if
 * it applied only a few entries and the engine's estimate of its size is the same.
 *
 * <p>Regions with the most expected garbage come first. Results are kept across restarts.
 *
 * <p>Owned by: the GC worker.
 */
final class SurveySchedule {
  private static final int RECORDS_PER_ENTRY = 20;
  private static final long VERSION_BYTES = 64;
  private static final long RECORDS_PER_ROUND = 200_000;

  /**
   * The number of entries that elections and log truncation alone may produce in an idle region.
   */
  private static final int IDLE_ENTRIES = 16;

  /** The fixed cost of a survey, expressed in records. */
  private static final long SURVEY_OVERHEAD = 100;

  /**
   * The result of a region's last scan.
   *
   * @param surveyed whether the scan was a survey rather than a sweep
   * @param index the region's data index at which the result was accurate, or -1 if there is no
   *     such index
   * @param nextScanTs the lowest safe point at which the region may need work without further
   *     writes
   * @param estimate the engine's estimate of the region's write records at the time of the scan
   */
  record ScanResult(
      boolean surveyed, long safePoint, long index, long records, long nextScanTs, long estimate) {}

  record DeclinedCompaction(long firstNanos, long lastNanos) {}

  /** The GC state of one region. */
  static final class RegionState {
    private LocalRegion region;

    /** The last scan's result; null if the region must be scanned whatever the safe point. */
    @Nullable ScanResult lastScan;

    /** Whether keys that the compaction filter reported in this region are still uncollected. */
    boolean hasMissedRows;

    /**
     * When the scheduler first and last declined to compact the region; null if the last compaction
     * was not declined.
     */
    @Nullable DeclinedCompaction declined;

    /**
     * The number of values that GC has deleted since the region's default CF was last compacted.
     */
    long deletedValues;

    /** From the last survey: the number of live values, and the mean size of an obsolete one. */
    long liveValues;

    long meanValueBytes;

    private RegionState(LocalRegion region) {
      this.region = region;
    }

    LocalRegion region() {
      return region;
    }

    /** Estimated garbage bytes: values that await compaction, plus a version per applied entry. */
    long expectedGarbage() {
      long entries = region.dataIndex() - (lastScan == null ? 0 : lastScan.index());
      return deletedValues * meanValueBytes + entries * Math.max(meanValueBytes, VERSION_BYTES);
    }

    /** Whether enough values were deleted to compact the default CF. */
    boolean hasSpaceToReclaim(GcSettings.CompactionThresholds thresholds) {
      return thresholds.isReached(
          deletedValues, deletedValues + liveValues, deletedValues * meanValueBytes);
    }
  }

  private Map<Long, RegionState> byId = new HashMap<>();
  private TreeMap<byte[], RegionState> byStart = new TreeMap<>(Bytes.ORDER);
  private long recordBudget;
  private final KvEngine engine;
  private final SavedSurveys saved;

  /** Saved results whose regions have not been seen since startup; null until they are loaded. */
  private @Nullable Map<Long, ScanResult> restored;

  SurveySchedule(KvEngine engine) {
    this.engine = engine;
    this.saved = new SavedSurveys(engine);
  }

  /** The engine's estimate of the region's write records. */
  long estimate(LocalRegion region) {
    return engine.approximateKeys(
        Cf.WRITE, KeyCodec.dataKey(region.start()), KeyCodec.dataEndKey(region.end()));
  }

  void onScanned(RegionState state, ScanResult lastScan) {
    state.lastScan = lastScan;
    state.hasMissedRows = false;
    if (lastScan.surveyed()) {
      saved.save(state.region.id(), lastScan);
    }
  }

  /** Updates the region list after splits, merges and peer moves. Called before each round. */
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
      RegionState state = byId.get(region.id());
      if (state == null
          || !Arrays.equals(state.region.start(), region.start())
          || !Arrays.equals(state.region.end(), region.end())) {
        return false;
      }
      if (state.region.dataIndex() != region.dataIndex()) {
        state.region = region;
      }
    }
    return regions.size() == byId.size();
  }

  private void rebuild(List<LocalRegion> regions) {
    Map<Long, ScanResult> unseen = restored == null ? saved.load() : restored;
    restored = unseen;
    Map<Long, RegionState> previous = byId;
    byId = new HashMap<>();
    byStart = new TreeMap<>(Bytes.ORDER);
    for (LocalRegion region : regions) {
      RegionState state = previous.remove(region.id());
      if (state == null) {
        state = new RegionState(region);
        ScanResult savedResult = unseen.remove(region.id());
        state.lastScan = savedResult == null ? null : afterRestart(region, savedResult);
      }
      state.region = region;
      byId.put(region.id(), state);
      byStart.put(KeyCodec.dataKey(region.start()), state);
    }
    previous.keySet().forEach(saved::delete);
  }

  private void onMissed(KeyRange rows) {
    byte[] first = Objects.requireNonNullElse(byStart.floorKey(rows.start()), rows.start());
    for (RegionState state : byStart.subMap(first, rows.end()).values()) {
      if (Bytes.compare(rows.start(), KeyCodec.dataEndKey(state.region.end())) < 0) {
        state.hasMissedRows = true;
        state.lastScan = null;
      }
    }
  }

  /** Returns the regions' start keys in on-disk form. Later updates do not change the result. */
  NavigableSet<byte[]> regionStarts() {
    return byStart.navigableKeySet();
  }

  /** Records that GC deleted the value at this on-disk key. Only a compaction frees its space. */
  void onValueDeleted(byte[] key) {
    Map.Entry<byte[], RegionState> region = byStart.floorEntry(key);
    if (region != null) {
      region.getValue().deletedValues++;
    }
  }

  /** The regions to scan in this round. */
  List<RegionState> due(SafePoints safePoints, GcSettings settings) {
    boolean usesFilter = settings.compactionFilter();
    List<RegionState> due = new ArrayList<>();
    List<Map.Entry<ScanResult, RegionState>> changed = new ArrayList<>();
    for (RegionState state : byStart.values()) {
      LocalRegion region = state.region;
      long safePoint = safePoints.forRange(region.start(), region.end());
      ScanResult lastScan = state.lastScan;
      if (safePoint == TimeStamp.ZERO) {
        continue;
      }
      if (lastScan == null
          || lastScan.surveyed() != usesFilter
          || (usesFilter && state.hasSpaceToReclaim(settings.compactAt()))) {
        due.add(state);
      } else if (Long.compareUnsigned(safePoint, lastScan.safePoint()) > 0) {
        long entries = region.dataIndex() - lastScan.index();
        if (Long.compareUnsigned(safePoint, lastScan.nextScanTs()) >= 0
            || (entries != 0
                && (!usesFilter || entries * RECORDS_PER_ENTRY >= lastScan.records()))) {
          due.add(state);
        } else if (entries != 0) {
          changed.add(Map.entry(lastScan, state));
        }
      }
    }
    due.sort(Comparator.comparingLong(RegionState::expectedGarbage).reversed());
    addWithinBudget(changed, due);
    return due;
  }

  private ScanResult afterRestart(LocalRegion region, ScanResult lastScan) {
    long entries = region.dataIndex() - lastScan.index();
    boolean unchanged =
        entries > 0
            && entries <= IDLE_ENTRIES
            && Math.abs(estimate(region) - lastScan.estimate()) < lastScan.estimate() / 100;
    return unchanged
        ? new ScanResult(
            lastScan.surveyed(),
            lastScan.safePoint(),
            region.dataIndex(),
            lastScan.records(),
            lastScan.nextScanTs(),
            lastScan.estimate())
        : lastScan;
  }

  private void addWithinBudget(
      List<Map.Entry<ScanResult, RegionState>> changed, List<RegionState> due) {
    recordBudget = Math.min(recordBudget + RECORDS_PER_ROUND, RECORDS_PER_ROUND);
    changed.sort(Comparator.comparingLong(entry -> entry.getKey().safePoint()));
    for (Map.Entry<ScanResult, RegionState> entry : changed) {
      if (recordBudget <= 0) {
        return;
      }
      recordBudget -= entry.getKey().records() + SURVEY_OVERHEAD;
      due.add(entry.getValue());
    }
  }
}
