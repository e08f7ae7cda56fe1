package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.txn.testing.CompactingEngine;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.testing.QueuePool;
import io.rutile.txn.testing.SingleEngineKv;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests store-local GC, with and without the compaction filter. */
class LocalGcTest {
  private static final Duration POLL = Duration.ofSeconds(10);
  private static final GcSettings.CompactionThresholds LOW_THRESHOLDS =
      new GcSettings.CompactionThresholds(20, 10, 1 << 20);
  private static final GcSettings.CompactionThresholds UNREACHABLE_THRESHOLDS =
      new GcSettings.CompactionThresholds(1_000_000, 100, 1 << 30);

  private final MemoryKvEngine memory = new MemoryKvEngine();
  private final VersionFilter filter = new VersionFilter();
  private final CompactingEngine engine = new CompactingEngine(memory, filter);
  private final VersionHistory history = new VersionHistory(memory, new SingleEngineKv(engine));
  private final ManualTimers timers = new ManualTimers(1_700_000_000_000L);
  private MetricRegistry metrics = new MetricRegistry();
  private boolean restoring;
  private long safePoint;
  private int pacedSteps;
  private long appliedIndex = 100;

  /** Empty for a store with one region. */
  private byte[] splitKey = Bytes.EMPTY;

  @AfterEach
  void close() {
    history.close();
  }

  private static GcSettings settings(boolean filter, GcSettings.CompactionThresholds compactAt) {
    return new GcSettings(4, 3, 0, filter, 1.1, true, false, compactAt, POLL);
  }

  private GcWorker start(GcSettings settings) {
    QueuePool gcThread = new QueuePool();
    Executor paced =
        step -> {
          pacedSteps++;
          gcThread.execute(step);
        };
    GcWorker worker =
        new GcWorker(
            new GcWorker.Dependencies(
                () -> CompletableFuture.completedFuture(SafePoints.ofCluster(safePoint)),
                this::regions,
                engine,
                filter,
                new GcThreads(gcThread, paced, gcThread),
                paced,
                timers,
                timers,
                metrics),
            settings,
            () -> restoring);
    worker.start(GcJob.NONE);
    return worker;
  }

  private List<LocalRegions.LocalRegion> regions() {
    LocalRegions.LocalRegion first =
        new LocalRegions.LocalRegion(7, Bytes.EMPTY, splitKey, appliedIndex);
    return splitKey.length == 0
        ? List.of(first)
        : List.of(first, new LocalRegions.LocalRegion(8, splitKey, Bytes.EMPTY, appliedIndex));
  }

  private void poll(long newSafePoint) {
    safePoint = newSafePoint;
    timers.advanceNanos(POLL.toNanos());
  }

  @Test
  void surveyRunsAsOnePacedStep() {
    start(settings(true, LOW_THRESHOLDS));
    poll(120);
    assertThat(pacedSteps).isOne();
  }

  @Seeds(10)
  void withoutTheFilterRegionsAreSweptOnThisStoreAlone(long seed) {
    history.addKeys(new Random(seed), 30);
    GcWorker worker = start(settings(false, LOW_THRESHOLDS));
    assertThat(worker.gcSafePoint()).hasValue(0);
    List<TreeMap<String, String>> before = history.readFrom(120);
    long version = history.dataVersion();
    poll(120);
    assertThat(worker.gcSafePoint()).hasValue(120);
    assertThat(history.readFrom(120)).isEqualTo(before);
    assertThat(history.garbageAt(120)).isZero();
    history.checkNoOrphans();
    assertThat(history.dataVersion()).as("nothing was replicated").isEqualTo(version);
    assertThat(engine.compactions()).isZero();
    assertThat(metricSum("tikv_gcworker_gc_keys", "deleted")).isPositive();
    worker.close();
  }

  @Test
  void aWastefulCompactionWaitsHalfAnHourAndItsRegionIsRarelySurveyed() {
    history.addKeys(new Random(1), 30);
    engine.setNeighborBytes(1 << 30);
    GcWorker worker = start(settings(true, LOW_THRESHOLDS));
    for (int poll = 0; poll < Duration.ofMinutes(29).dividedBy(POLL); poll++) {
      poll(150);
    }
    assertThat(engine.compactions()).isZero();
    assertThat(metricSum("tikv_gcworker_gc_tasks_vec", "gc")).isBetween(5.0, 7.0);

    for (int poll = 0; poll < Duration.ofMinutes(7).dividedBy(POLL); poll++) {
      poll(150);
    }
    assertThat(engine.compactions()).isOne();
    assertThat(history.garbageAt(150)).isZero();
    worker.close();
  }

  @Seeds(10)
  void withTheFilterARegionIsCompactedOnceEnoughIsGarbage(long seed) {
    history.addKeys(new Random(seed), 30);
    GcWorker worker = start(settings(true, LOW_THRESHOLDS));
    List<TreeMap<String, String>> before = history.readFrom(150);
    poll(150);
    assertThat(engine.compactions()).isOne();
    assertThat(history.readFrom(150)).isEqualTo(before);
    assertThat(history.garbageAt(150)).isZero();
    history.checkNoOrphans();
    worker.close();
  }

  @Test
  void garbagePercentageAloneDoesNotCompactATinyRegion() {
    history.addKeys(new Random(5), 30);
    GcWorker worker = start(settings(true, GcSettings.defaults().compactAt()));
    assertThat(history.garbageAt(VersionHistory.END_TS)).isGreaterThan(30);
    poll(VersionHistory.END_TS);
    assertThat(engine.compactions()).isZero();
    worker.close();
  }

  @Test
  void smallRegionsShareOneCompaction() {
    history.addKeys(new Random(5), 60);
    List<String> keys = List.copyOf(history.readFrom(150).getFirst().keySet());
    splitKey = KeyCodec.encode(keys.get(keys.size() / 2).getBytes(StandardCharsets.UTF_8));
    GcWorker worker = start(settings(true, LOW_THRESHOLDS));
    poll(150);
    assertThat(engine.compactions()).isOne();
    assertThat(history.garbageAt(150)).isZero();
    worker.close();
  }

  @Test
  void aRegionThatCannotHaveEnoughGarbageIsSurveyedAgainOnlyAfterAWrite() {
    history.addKeys(new Random(5), 30);
    GcWorker worker = start(settings(true, UNREACHABLE_THRESHOLDS));
    poll(100);
    double surveyed = metricSum("tikv_gcworker_gc_keys", "total");
    assertThat(surveyed).isPositive();
    poll(VersionHistory.END_TS);
    poll(VersionHistory.END_TS + 1);
    assertThat(metricSum("tikv_gcworker_gc_keys", "total")).isEqualTo(surveyed);
    appliedIndex += 20;
    poll(VersionHistory.END_TS + 2);
    assertThat(metricSum("tikv_gcworker_gc_keys", "total")).isEqualTo(2 * surveyed);
    assertThat(engine.compactions()).isZero();
    worker.close();
  }

  @Test
  void aRestartSurveysOnlyRegionsThatChanged() {
    history.addKeys(new Random(5), 200);
    GcWorker first = start(settings(true, UNREACHABLE_THRESHOLDS));
    poll(VersionHistory.END_TS);
    first.close();

    metrics = new MetricRegistry();
    appliedIndex++; // A new leader appends an empty entry.
    GcWorker second = start(settings(true, UNREACHABLE_THRESHOLDS));
    poll(VersionHistory.END_TS + 1);
    assertThat(metricSum("tikv_gcworker_gc_keys", "total")).isZero();

    history.addKeys(new Random(6), 220);
    appliedIndex++;
    poll(VersionHistory.END_TS + 2);
    assertThat(metricSum("tikv_gcworker_gc_keys", "total")).isPositive();
    second.close();
  }

  @Test
  void aWriteThatLeavesTheSizeUnchangedIsSurveyed() {
    history.addKeys(new Random(5), 200);
    GcWorker worker = start(settings(true, UNREACHABLE_THRESHOLDS));
    poll(VersionHistory.END_TS);
    var scanned = metricSum("tikv_gcworker_gc_keys", "total");

    appliedIndex++;
    poll(VersionHistory.END_TS + 1);

    assertThat(metricSum("tikv_gcworker_gc_keys", "total")).isGreaterThan(scanned);
    worker.close();
  }

  /** The garbage must never reach the threshold before the safe point that the survey forecast. */
  @Seeds(30)
  void theForecastOfASurveyIsNeverLate(long seed) {
    Random random = new Random(seed);
    history.addKeys(random, 10);
    GcSettings.CompactionThresholds thresholds =
        new GcSettings.CompactionThresholds(
            1 + random.nextInt(40), 10 + random.nextInt(90), 1 << 20);
    long surveySafePoint = random.nextInt(200);
    VersionSurvey survey = survey(surveySafePoint);
    assertThat(survey.garbage()).isEqualTo(history.garbageAt(surveySafePoint));
    if (survey.reachesThresholds(thresholds)) {
      return;
    }
    long worthAt = survey.nextCompactionTs(thresholds, false);
    for (long later = surveySafePoint + 1; later <= VersionHistory.END_TS; later++) {
      VersionSurvey laterSurvey = survey(later);
      if (laterSurvey.reachesThresholds(thresholds)) {
        assertThat(Long.compareUnsigned(worthAt, later)).isLessThanOrEqualTo(0);
        return;
      }
    }
  }

  private VersionSurvey survey(long surveySafePoint) {
    VersionSurvey survey = new VersionSurvey(surveySafePoint);
    byte[] from = Bytes.EMPTY;
    while (from != null) {
      from = survey.scan(memory, from, Bytes.EMPTY, 7);
    }
    return survey;
  }

  @Test
  void anyOneThresholdIsEnough() {
    GcSettings.CompactionThresholds thresholds =
        new GcSettings.CompactionThresholds(1000, 20, 1 << 20);
    assertThat(thresholds.isReached(999, 5000, (1 << 20) - 1)).isFalse();
    assertThat(thresholds.isReached(1000, 1_000_000, 0)).isTrue();
    assertThat(thresholds.isReached(20, 100, 0)).isTrue();
    assertThat(thresholds.isReached(2, 10, 1 << 15)).isTrue();
    assertThat(thresholds.isReached(19, 20, 0)).as("too few for the percentage to count").isFalse();
    assertThat(thresholds.isReached(1, 1_000_000, 1 << 20)).isTrue();
    assertThat(thresholds.isReached(0, 0, 0)).isFalse();
  }

  @Test
  void aRestorePausesGcByImportModeOrByANegativeRatio() {
    history.addKeys(new Random(3), 30);
    long garbage = history.garbageAt(200);
    GcWorker worker = start(new GcSettings(4, 3, 0, true, -1, true, false, LOW_THRESHOLDS, POLL));
    poll(200);
    engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
    assertThat(history.garbageAt(200)).isEqualTo(garbage);
    restoring = true;
    worker.setSettings(settings(true, LOW_THRESHOLDS));
    poll(200);
    assertThat(history.garbageAt(200)).isEqualTo(garbage);
    restoring = false;
    poll(200);
    assertThat(history.garbageAt(200)).isZero();
    worker.close();
  }

  @Test
  void missedRowsAreSweptEvenIfNoThresholdIsReached() {
    history.addKeys(new Random(4), 30);
    GcWorker worker = start(settings(true, UNREACHABLE_THRESHOLDS));
    poll(200);
    restoring = true;
    engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
    history.checkNoOrphans();
    assertThat(history.garbageAt(200)).isPositive();
    restoring = false;
    poll(200);
    assertThat(history.garbageAt(200)).isZero();
    history.checkNoOrphans();
    worker.close();
  }

  @Test
  void compactionFilterCanBeToggledOnline() {
    history.addKeys(new Random(9), 30);
    GcWorker worker = start(settings(false, LOW_THRESHOLDS));
    worker.setSettings(settings(true, LOW_THRESHOLDS));
    poll(100);
    assertThat(engine.compactions()).isOne();
    worker.setSettings(settings(false, LOW_THRESHOLDS));
    poll(200);
    assertThat(engine.compactions()).isOne();
    assertThat(history.garbageAt(200)).isZero();
    worker.close();
  }

  @Test
  void gcProgressIsUnknownAtStartupAndAfterImportedData() {
    List<CompletableFuture<SafePoints>> responses = new ArrayList<>();
    QueuePool gcThread = new QueuePool();
    GcWorker worker =
        new GcWorker(
            new GcWorker.Dependencies(
                () -> {
                  responses.add(new CompletableFuture<>());
                  return responses.getLast();
                },
                List::of,
                engine,
                filter,
                GcFixture.threadsOn(gcThread),
                gcThread,
                timers,
                timers,
                metrics),
            GcSettings.defaults(),
            () -> restoring);
    worker.start(GcJob.NONE);
    assertThat(worker.gcSafePoint()).isEqualTo(OptionalLong.empty());
    responses.getLast().complete(SafePoints.ofCluster(50));
    assertThat(worker.gcSafePoint()).hasValue(50);
    timers.advanceNanos(GcSettings.defaults().pollInterval().toNanos());
    // The new data may have been collected beyond the safe point that is being fetched.
    worker.beforeApplySnapshot();
    responses.getLast().complete(SafePoints.ofCluster(60));
    assertThat(worker.gcSafePoint()).isEmpty();
    timers.advanceNanos(GcSettings.defaults().pollInterval().toNanos());
    responses.getLast().complete(SafePoints.ofCluster(60));
    assertThat(worker.gcSafePoint()).hasValue(60);
    worker.close();
  }

  /** Returns the sum of the metric's samples that have the given label value. */
  private double metricSum(String name, String label) {
    return new String(metrics.scrape(), StandardCharsets.UTF_8)
        .lines()
        .filter(line -> line.startsWith(name) && line.contains('"' + label + '"'))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }
}
