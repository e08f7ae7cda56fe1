package io.rutile.pd.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.gc.GcScope;
import io.rutile.pd.gc.GcStates;
import io.rutile.pd.keyspace.Keyspaces;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.monitor.Finding.Severity;
import io.rutile.proto.metapb.Store;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the health checks and history that use PD's replicated store. */
class StoredStateTest {
  private static final long HOUR = 3_600_000;
  private static final long NOW = 1_000 * HOUR;

  private final ManualClock clock = new ManualClock(NOW);
  private final MemoryMetaStore store = new MemoryMetaStore(clock);
  private final MetaKv meta = new MetaKv(store).inTerm(store.startNextTerm());
  private final MetaPaths paths = new MetaPaths(1);
  private final GcStates gc = new GcStates(clock, meta, paths, new Keyspaces(clock, meta, paths));

  private static long hoursAgo(long hours) {
    return TimeStamp.compose(NOW - hours * HOUR, 0);
  }

  private Optional<Finding> gcFinding(long garbageSinceMillis) {
    return GcStatus.read(gc).finding(garbageSinceMillis, NOW);
  }

  @Test
  void aClusterWithoutTransactionsNeedsNoGc() {
    Baseline idle = Baseline.NONE.next(List.of(), 0, false, NOW - 100 * HOUR);
    assertThat(gcFinding(idle.garbageSinceMillis())).isEmpty();
  }

  @Test
  void reportsStalledGcWhenSafePointDoesNotFollowWrites() {
    Baseline written =
        Baseline.NONE.next(List.of(), 0, true, NOW - 3 * HOUR).next(List.of(), 0, true, NOW);
    Finding finding = gcFinding(written.garbageSinceMillis()).orElseThrow();
    assertThat(finding.summary()).isEqualTo("GC has not advanced for 3 h");
    assertThat(finding.advice()).contains("gc.retention");

    meta.put("/tidb/server/minstartts/a", "0");
    assertThat(gcFinding(written.garbageSinceMillis()).orElseThrow().advice()).contains("tidb_gc");
    assertThat(gcFinding(written.next(List.of(), 1, true, NOW).garbageSinceMillis())).isEmpty();
  }

  @Test
  void oldBarrierIsReportedOnlyOnceItBlocksGc() {
    gc.updateGcSafePoint(GcScope.UNIFIED, hoursAgo(72));
    gc.setBarrier(GcScope.UNIFIED, "ticdc", hoursAgo(5), 3_600);
    assertThat(gcFinding(0)).as("within a long retention").isEmpty();

    gc.updateGcSafePoint(GcScope.UNIFIED, hoursAgo(0));
    Finding finding = gcFinding(0).orElseThrow();
    assertThat(finding.summary()).isEqualTo("GC is held back by 5 h");
    assertThat(finding.details()).containsExactly("Held by ticdc");
  }

  @Test
  void logBackupLagIsDetectedWithoutAStoreReport() {
    LogBackupTask task = new LogBackupTask("daily", false, NOW - HOUR, NOW - 400_000, List.of());
    assertThat(task.finding(400_000, NOW)).isEmpty();
    assertThat(task.finding(385_000, NOW).orElseThrow().summary())
        .isEqualTo("Log backup \"daily\" is lagging by 6 min");
  }

  @Test
  void aFailingLogBackupIsCriticalAtOnce() {
    var error = new LogBackupTask.StoreError(4, "KV:BackupStream:Flush", "flush failed");
    Finding finding =
        new LogBackupTask("daily", false, NOW, NOW, List.of(error))
            .finding(HOUR, NOW)
            .orElseThrow();
    assertThat(finding.severity()).isEqualTo(Severity.CRITICAL);
    assertThat(finding.details()).containsExactly("Store 4: flush failed");
  }

  @Test
  void aLogKeepsItsNewestRecordsAndSkipsCorruptOnes() {
    StoredLog<Event> log = new StoredLog<>("test", Event.class, 3);
    for (long millis = 1; millis <= 5; millis++) {
      log.append(meta, new Event(millis, "start", "text"));
    }
    assertThat(log.read(meta)).extracting(Event::millis).containsExactly(3L, 4L, 5L);

    meta.put(StoredLog.ROOT + "test/0000", "{\"millis\": 4}");
    assertThat(log.read(meta)).extracting(Event::millis).containsExactly(3L, 5L);
  }

  @Test
  void aNewStartTimeIsARestart() {
    Baseline before =
        Baseline.NONE.next(
            List.of(storeStartedAt(1, 10), storeStartedAt(2, 10), storeStartedAt(3, 10)),
            0,
            false,
            0);
    assertThat(
            before.storeEvents(
                List.of(storeStartedAt(1, 10), storeStartedAt(2, 20), storeStartedAt(4, 30)), NOW))
        .containsExactly(
            new Event(20_000, "start", "Store 2 (host) restarted"),
            new Event(30_000, "start", "Store 4 (host) started"),
            new Event(NOW, "removal", "Store 3 was removed"));
  }

  private static StoreInfo storeStartedAt(long id, long seconds) {
    return StoreInfo.of(
        Store.newBuilder().setId(id).setAddress("host").setStartTimestamp(seconds).build(), 0, 0);
  }
}
